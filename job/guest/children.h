/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reaps whatever dies in the guest's care. A job's init cannot exit while its pid namespace holds a
 * zombie, and the guest gets zombies of that namespace without having started them:
 *
 * - threads that are killed while the guest traces them;
 * - a child that a worker has forked into the namespace, if the worker is killed.
 *
 * Any child may therefore be reaped at any turn of the event loop. Signal a child by its pidfd.
 */
#ifndef MOSIX_JOB_GUEST_CHILDREN_H
#define MOSIX_JOB_GUEST_CHILDREN_H

#include <ev.h>
#include <sys/types.h>

/* Makes this process a subreaper, and lets SIGCHLD wake @loop. Returns 0 or a negative errno. */
int children_init(struct ev_loop *loop);
/*
 * Reaps dead children and tracees if there are any, but leaves @spared and @also_spared (0 = none)
 * to the caller. Such a zombie may hide others, so call this again after reaping it.
 */
void children_reap(pid_t spared, pid_t also_spared);
/* Waits up to @timeout_ms for a death, outside the event loop. children_reap() then finds it. */
void children_wait(int timeout_ms);

#endif
