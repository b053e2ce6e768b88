/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An inspector is a child of the guest that looks at the job. The job decides how many processes,
 * files and sockets there are to look at, what they contain, and whether their file servers answer.
 * If an inspector crashes or is too slow, the guest only cannot tell now: it keeps the job, and
 * goes on serving its streams, signals and lease meanwhile.
 *
 * An inspector starts with the first question, and answers further ones until it is stopped or
 * fails. It sees the guest's memory as it was at its start, and has closed its descriptors, except
 * job_copy.proc.
 */
#ifndef MOSIX_JOB_GUEST_INSPECTOR_H
#define MOSIX_JOB_GUEST_INSPECTOR_H

#include <ev.h>
#include <stddef.h>

#include "job/guest/job_copy.h"

#define INSPECTOR_DATA_MAX (48u << 10) /* bytes of a question or an answer */
#define INSPECTOR_SECONDS_MAX 60

/* Gets the answer, or NULL if there is none. It may stop the inspector or ask it again. */
typedef void inspector_done_fn(void *arg, void *answer);

/* An inspector has these rights besides those of the job's user; see SECURITY.md. */
enum inspector_rights {
	INSPECTOR_READS,         /* it may look at all processes and files */
	INSPECTOR_MEASURES,      /* and at taskstats */
	INSPECTOR_READS_PIDS,    /* and its children are in the job's PID namespace */
	INSPECTOR_READS_NETWORK, /* and at all of sockets, also in the job's own network */
	INSPECTOR_WATCHES,       /* and it may use fanotify */
	INSPECTOR_TRACES,        /* and it may use ptrace() */
	INSPECTOR_IS_ROOT,
};

struct inspection {
	const char *name; /* of the process */
	/* Runs in the inspector, and fills the zeroed @ret. Returns 0 or a negative errno. */
	int (*answer)(const struct job_copy *c, const void *question, void *ret);
	size_t question_size, answer_size;
	enum inspector_rights rights;
};

/* The owner sets the first three fields, and leaves the others zeroed. */
struct inspector {
	const struct job_copy *copy;
	void *arg;   /* for inspector_done_fn */
	int kept_fd; /* a descriptor that the inspector needs, or 0 */

	const struct inspection *kind;
	inspector_done_fn *done; /* NULL unless a question is open */
	bool is_running;
	bool has_failed; /* the last question got no answer, and that is logged */
	int pidfd, socket;
	ev_io io;
	ev_timer deadline;
};

/*
 * Asks an inspector that is not busy, always with the same @kind. The event loop calls @done once,
 * within @seconds, unless the inspector is stopped first.
 */
void inspector_ask(struct inspector *i, const struct inspection *kind, const void *question,
		   double seconds, inspector_done_fn *done);
bool inspector_is_busy(const struct inspector *i);
/* Kills the process, if there is one, and does not wait for it. */
void inspector_stop(struct inspector *i);

#endif
