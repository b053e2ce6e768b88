/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers the way of each job of this home through the nodes, for mosixctl moves. A way holds the
 * job's latest moves, and is part of its journal record. The ways of ended jobs stay only in
 * memory. A job that has never left its first node has no way, and costs nothing.
 */
#ifndef MOSIX_DAEMON_HOME_WAYS_H
#define MOSIX_DAEMON_HOME_WAYS_H

#include "daemon/cluster/requester.h"
#include "daemon/home/jobs.h"

/* The journal stores these numbers. */
enum way_cause {
	WAY_UNKNOWN,
	WAY_BALANCE,
	WAY_REQUEST,
	WAY_BRING,
	WAY_PULL,
	WAY_SPLIT,
	WAY_PARK,
	WAY_RESUME,
	WAY_RECOVER,
	WAY_CAUSES,
};

struct way_move {
	enum way_cause cause;
	uint32_t balance_reason;                   /* for WAY_BALANCE: enum balance_reason */
	uint32_t from, to;                         /* nodes; 0: the job is saved on disk */
	uint64_t downtime_usec, total_usec, bytes; /* 0: not known */
};

/* Notes that @j has just made this move. The job's next record holds it. */
void ways_add(const struct job *j, struct way_move move);
/* Answers OP_MOVES. */
void ways_report(struct mosixd *d, const struct requester *who, const Mosix__Request *q);
void ways_free(void);

/* These handle the events of the same names (daemon/base/events.h). */
void ways_describe_job(const struct job *j, Mosix__JobRecord *record);
void ways_job_loaded(struct job *j, const Mosix__JobRecord *record);
void ways_job_dropped(const struct job *j);

#endif
