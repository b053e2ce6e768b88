/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts the busy processes of each family that cannot leave home, or had to come back, by program
 * and reason. If they wait for a CPU beside idle nodes, the user gets one line about it.
 */
#ifndef MOSIX_DAEMON_HOME_TIED_WORKERS_H
#define MOSIX_DAEMON_HOME_TIED_WORKERS_H

#include "daemon/home/jobs.h"

#define TIED_REASONS_MAX 8 /* for each family; the rarest makes room */

/* A process has one reason, its latest. @pid is as this node sees it. @m may be hostile. */
void tied_workers_note(const struct job *root, pid_t pid, const Mosix__FamilyNote *m);
/* The process could leave after all, and no longer counts. */
void tied_workers_forget(uint64_t root, pid_t pid);
/* Gets a sentence for each reason, the most frequent first. Returns their number. */
size_t tied_workers_describe(const struct job *root, struct err ret[TIED_REASONS_MAX]);
/* Returns how many other nodes have a free CPU for a child of @j, if the tasks of @u wait. */
unsigned int tied_workers_idle_nodes(const struct job *j, const struct job_usage *u);

/* These handle events (daemon/base/events.h). The first looks whether a child has been pulled. */
void tied_workers_job_measured(struct job *j);
void tied_workers_sampled(struct mosixd *d);
void tied_workers_job_dropped(const struct job *j);

#endif
