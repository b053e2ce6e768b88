/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Has a mosix-names process answer the lookups that this home's jobs make (job/guest/user_names.h,
 * job/names/dns.h). Jobs with the same user and groups share one process, which ends when
 * it is idle. Home remembers no lookup and may drop any, because the guest repeats it.
 */
#ifndef MOSIX_DAEMON_HOME_USER_NAMES_H
#define MOSIX_DAEMON_HOME_USER_NAMES_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct mosixd;

/* True if a new job needs home's answers, because the files in /etc do not have them all. */
bool user_names_are_needed(void);
int user_names_on_request(struct mosixd *d, uint32_t from, Mosix__NameLookup *m);

#endif
