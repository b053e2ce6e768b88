/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Identifies this machine independently of its node number. /var/lib/mosix/node holds a random
 * identity, the number that the machine uses if the map does not list it, and an IP and a MAC
 * address that reveal when the file was copied to another machine.
 */
#ifndef MOSIX_DAEMON_CLUSTER_IDENTITY_H
#define MOSIX_DAEMON_CLUSTER_IDENTITY_H

#include <stdint.h>

#include "common/err.h"

/*
 * Loads the identity, or generates and saves one. Sets *@ret_number, unless it is NULL, to the
 * saved node number, or to 0 if there is none yet.
 */
int identity_load(uint64_t *ret_identity, uint32_t *ret_number, struct err *e);
int identity_save(uint64_t identity, uint32_t number, struct err *e);
/*
 * Creates /var/lib/mosix. If it is volatile, starts the job and move numbers at random values,
 * because jobs from before the boot may still exist on other nodes.
 */
int state_directory_init(struct err *e);
/* Returns true if /var/lib/mosix is in memory or on an overlay, so that a reboot loses it. */
bool state_is_volatile(void);

#endif
