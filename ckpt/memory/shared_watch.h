/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Proves that pages of anonymous shared memory are unchanged, so that the source's worker need not
 * hash them.
 *
 * A job has no descriptor for such memory, so it can change it only through a mapping, and gets a
 * further mapping only from one that it has. The watch write-protects all these mappings while the
 * job is paused. A page is unchanged if it is still protected in each of them. A hole that the
 * job has read counts as unchanged too.
 *
 * If the job has forked, or has copied, moved, split or removed a mapping or dropped its pages, the
 * next scan proves nothing and begins anew. The watch ends if that fails or is needed too often.
 */
#ifndef MOSIX_CKPT_MEMORY_SHARED_WATCH_H
#define MOSIX_CKPT_MEMORY_SHARED_WATCH_H

#include "ckpt/criu/hidden_pages.h"
#include "ckpt/memory/private_memory.h"

struct shared_watch;

/* Returns 0 or -ENOMEM. */
int shared_watch_new(struct shared_watch **ret);
struct shared_watch *shared_watch_free(struct shared_watch *w);
/* Takes over a new, non-blocking userfaultfd of process @pid, before the first scan. */
void shared_watch_add(struct shared_watch *w, pid_t pid, int uffd);
/* True if a scan is worth a pause. */
bool shared_watch_is_on(const struct shared_watch *w);

/*
 * Finds the pages that are unchanged since the previous scan, and protects the others. @pids are
 * all processes of the job, and none of them may run. Leaves a thread running.
 */
void shared_watch_scan(struct shared_watch *w, const pid_t *pids, int count);
/*
 * Ends that thread. The job must not run from now until the next scan or shared_watch_free(): it
 * would hang in fork().
 */
void shared_watch_hold(struct shared_watch *w);
/* Scans without protecting. Adds the mappings that have no guard pages to @hidden. */
void shared_watch_scan_last(struct shared_watch *w, struct hidden_list *hidden);
/* Returns the offsets that the latest scan has found unchanged, once. The caller owns the list. */
struct ranges shared_watch_take_unchanged(struct shared_watch *w, struct hidden_owner file);

/* Adds the watched mappings of a process to @ret. Returns 0 or -ENOMEM. */
int shared_watch_mappings(const struct shared_watch *w, pid_t pid, struct ranges *ret);
/* After shared_watch_hold(), lends the userfaultfd of a process. Returns -1 if there is none. */
int shared_watch_uffd(const struct shared_watch *w, pid_t pid);

#endif
