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

/* Notes whether a new job needs home's answers, because the files in /etc lack some. */
void user_names_describe(Mosix__JobSpec *s);
int user_names_on_request(struct mosixd *d, uint32_t from, Mosix__NameLookup *m);

#endif
