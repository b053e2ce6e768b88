/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A twin is an idle process at home that has the PID, user, name, arguments and process group of a
 * job's process. Its parent traces it, and so takes every signal but SIGKILL before that can act.
 */
#ifndef MOSIX_JOB_TWINS_TWIN_H
#define MOSIX_JOB_TWINS_TWIN_H

#include <signal.h>

#include "job/twins/process_list.h"

/* Call it once, with all signals blocked. Returns 0 or a negative errno, as do the next two. */
int twin_prepare(void);
/* The twin leads a group of its own. Returns -EEXIST if the PID is taken. */
int twin_start(const struct process_record *r, uid_t uid, gid_t gid);
int twin_rename(const struct process_record *r);
/* Makes the group if need be. If a process of home has that number, the twin leads its own. */
void twin_join_group(pid_t pid, pid_t group);
/* Lets a twin go on that has stopped with @sig. Returns true if that signal is for the job. */
bool twin_take_signal(pid_t pid, int sig);
/* Kills and reaps it. */
void twin_end(pid_t pid);

#endif
