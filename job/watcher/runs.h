/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows the programs that run in a family's root, and enters them into the user's history when
 * they end. Nobody but its parent learns what a process has used, so this takes samples.
 */
#ifndef MOSIX_JOB_WATCHER_RUNS_H
#define MOSIX_JOB_WATCHER_RUNS_H

#include <stdint.h>
#include <sys/types.h>

#include "job/watcher/deputy_call.h"
#include "policy/family/programs.h"

struct runs;

/* Returns NULL without memory. The samples need the default loop. */
struct runs *runs_new(struct program_history *history);
/* One of the two keys may be 0. */
void runs_add(struct runs *r, pid_t pid, uint64_t key, uint64_t kin);
/* Call it when the job has ended. */
void runs_end_all(struct runs *r);
/* Takes what process @pid has sent, which need not be true. */
void runs_take_report(struct runs *r, pid_t pid, const struct deputy_report *report);

/* True if a run of that program that has not ended would have been worth sending. */
bool runs_has_heavy(const struct runs *r, uint64_t key);
/* Sums a few earlier runs of that program or kin, after new samples if @is_fresh. */
struct program_crowd runs_find_crowd(struct runs *r, uint64_t key, bool is_fresh);
/* True if @pid is part of a run for which home was chosen, and that does one thing at a time. */
bool runs_is_placed(const struct runs *r, pid_t pid);
/* Counts the busy processes that have not asked for a node. */
uint32_t runs_count_rivals(const struct runs *r);

#endif
