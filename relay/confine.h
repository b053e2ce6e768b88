/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes privileges from the calling process for good. Functions return 0 or a negative errno. */
#ifndef MOSIX_RELAY_CONFINE_H
#define MOSIX_RELAY_CONFINE_H

#include <stdint.h>

/* Drops all capabilities but those in the bit mask @keep, and sets no_new_privs. */
int confine_capabilities(uint32_t keep);

/*
 * Makes the relay the user nobody, without capabilities. It can then use sockets and read public
 * files. All other system calls fail with ENOSYS: it cannot start programs or signal processes.
 */
int confine_relay(void);

#endif
