/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts a job's need (policy/queue/wish.h) from and to messages. */
#ifndef MOSIX_DAEMON_COPIES_NEED_H
#define MOSIX_DAEMON_COPIES_NEED_H

#include "policy/queue/cards.h"
#include "proto/mosix.pb-c.h"

#define NEED_PACKED_MAX 128

struct need need_of_spec(const Mosix__JobSpec *s);
/* @m may be NULL. Brings each number into its range. */
struct need need_from_wire(const Mosix__Need *m);
/* The result borrows from @n. */
Mosix__Need need_to_wire(const struct need *n);
void cards_from_wire(const Mosix__NodeInfo *info, struct cards *ret);

#endif
