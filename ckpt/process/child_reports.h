/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries what waitid() has to report of a child that has stopped or continued. criu stops a
 * restored child anew, so its parent would get a second report and a second SIGCHLD, and it forgets
 * a continuation. Only the parent can see or take a report, so both ends of a move inject the
 * calls. Parent and child need a vDSO; otherwise they get what criu gives them.
 *
 * Call both functions under thread_stops_call(). They return 0 or a negative errno.
 */
#ifndef MOSIX_CKPT_PROCESS_CHILD_REPORTS_H
#define MOSIX_CKPT_PROCESS_CHILD_REPORTS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum child_news {
	CHILD_STOP_TAKEN = 1, /* it is stopped, and its parent has taken the report */
	CHILD_STOP_WAITS,
	CHILD_CONTINUATION_WAITS,
};

/* Checkpoints store these as they are. */
struct child_report {
	int32_t pid;   /* of the child, in the job */
	uint32_t news; /* enum child_news */
};

struct child_reports {
	struct child_report *list;
	size_t count, capacity;
};

/* Adds the children in @cgroup that have such news. It must come before any other injection. */
int child_reports_find(struct child_reports *reports, const char *cgroup);

/* Returns 1 if the images have a pending SIGCHLD for process @pid, 0, or a negative errno. */
typedef int had_sigchld_fn(void *arg, pid_t pid);
/* @saved is an array of struct child_report, of @len bytes. */
int child_reports_restore(const void *saved, size_t len, const char *cgroup,
			  had_sigchld_fn *had_sigchld, void *arg);

#endif
