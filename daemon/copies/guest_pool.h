/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon keeps mosix-guest processes ready, so that a new copy need not wait for the program to
 * load. The pool normally holds one, and more while starts come in quick succession. For each
 * family or user that starts jobs here, it holds further ones that have built their container.
 */
#ifndef MOSIX_DAEMON_COPIES_GUEST_POOL_H
#define MOSIX_DAEMON_COPIES_GUEST_POOL_H

#include "common/err.h"
#include "daemon/base/process.h"
#include "proto/mosix.pb-c.h"

struct mosixd;

/* Creates the pool and schedules the start of its first process. */
int guest_pool_new(struct mosixd *d, struct err *e);
/* Frees the pool. The idle processes exit by themselves. */
void guest_pool_free(struct mosixd *d);
/* Replaces the idle processes, whose program may have changed. */
void guest_pool_renew(struct mosixd *d);

/*
 * Takes a guest process from the pool, or starts one if the pool is empty. The caller owns the
 * process and @ret_fd, our end of its connection. Returns 0 or a negative errno.
 *
 * With an @order, it prefers a process that has got the same one, and keeps such processes ready
 * for the next seconds.
 */
int guest_pool_take(struct mosixd *d, const Mosix__GuestPrepare *order, struct process *ret,
		    int *ret_fd);

#endif
