/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Watches the node's free memory while it has copies, and freezes, thaws and parks them as
 * policy/memory/shortage.h and swapping.h decide.
 */
#ifndef MOSIX_DAEMON_MEMORY_GUARD_H
#define MOSIX_DAEMON_MEMORY_GUARD_H

#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct copy;
struct mosixd;

/* Takes over the copies that an earlier daemon has frozen. Returns 0 or -ENOMEM. */
int memory_guard_new(struct mosixd *d, struct err *e);
/* Call it after copies_free(). Frozen copies stay so, for the next daemon. */
void memory_guard_free(struct mosixd *d);

/* For subscriptions.c. */
void memory_guard_wake(struct mosixd *d);
void memory_guard_on_start(struct mosixd *d);
void memory_guard_forget(const struct copy *c);
void memory_guard_describe_end(struct copy *c, Mosix__GuestExited *report);

#endif
