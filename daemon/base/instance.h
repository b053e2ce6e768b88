/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ensures that only one mosixd runs on a node, and that it runs as root. */
#ifndef MOSIX_DAEMON_BASE_INSTANCE_H
#define MOSIX_DAEMON_BASE_INSTANCE_H

#include <stdint.h>

#include "common/err.h"

/*
 * Takes the lock for the lifetime of the process. Sets *@ret_again if an earlier mosixd has run
 * since the boot. Returns 0, -EPERM if not root, -EBUSY if another mosixd runs, or another negative
 * errno.
 */
int instance_lock(bool *ret_again, struct err *e);
/* Returns a number that stays the same until /run/mosix is lost, or 0. */
uint64_t instance_journal_id(void);

#endif
