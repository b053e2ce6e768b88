/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-standby takes the place of a guest that is killed. It is a second process with the same
 * memory and the same table of descriptors, so the job's pipes, held calls and connections outlast
 * either of the two. The guest in turn replaces a standby that dies.
 *
 * That memory is consistent only while the event loop waits. If the guest dies while it handles an
 * event, the standby exits too, and the job is lost.
 *
 * A successor has none of the guest's threads and children. The children that run on are reaped by
 * somebody else, so only a pidfd names them safely.
 */
#ifndef MOSIX_JOB_GUEST_STANDBY_H
#define MOSIX_JOB_GUEST_STANDBY_H

/*
 * Runs the event loop until it is broken. A successor calls @on_takeover, runs the loop on, and
 * returns from this call in the guest's place.
 */
void standby_run_loop(void (*on_takeover)(void *arg), void *arg);
/* Starts the standby unless there is one. It gets the caller's present namespaces. */
void standby_start(void);

#endif
