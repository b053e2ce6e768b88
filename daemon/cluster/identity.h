/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which machine this is, whatever its number: a random identity, kept in /var/lib/mosix/node with
 * the number that the machine has without a map, and with an address and a network card by which a
 * copy of the file on another machine is noticed.
 */
#ifndef MOSIX_DAEMON_CLUSTER_IDENTITY_H
#define MOSIX_DAEMON_CLUSTER_IDENTITY_H

#include "common/err.h"
#include <stdbool.h>
#include <stdint.h>

/* Draws and keeps an identity if there is none. @ret_number (may be NULL): 0 = it has none yet. */
int identity_load(uint64_t *ret_identity, uint32_t *ret_number, struct err *e);
int identity_save(uint64_t identity, uint32_t number, struct err *e);
/* Where /var/lib/mosix is in memory, each boot begins without the next numbers of jobs and moves.
 * Has them begin at a random one then: jobs of an earlier boot may still be on other nodes. */
int state_begin(struct err *e);
/* Is nothing of it left after a boot? */
bool state_is_volatile(void);

#endif
