/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Describes who has made a request, and sends the answer. daemon/api/requests.c hands a struct
 * requester down with each user's request, so that any part can answer it, at once or later,
 * whether the user is on this node or on another. The struct also carries the options of a move.
 *
 * The daemon makes requests of its own too: moves for balancing or for mosixctl bring, and periodic
 * checkpoints. Their requester has no user, and answers to it are dropped.
 */
#ifndef MOSIX_DAEMON_CLUSTER_REQUESTER_H
#define MOSIX_DAEMON_CLUSTER_REQUESTER_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct mosixd;

/* The most nodes that fit into one answer. */
#define REPORT_ROWS_MAX 6000u

enum move_mode {
	MOVE_AS_CONFIGURED,
	MOVE_LIVE, /* the job's memory is copied while the job runs */
	MOVE_STOP, /* the job is stopped while its memory is copied */
};

/*
 * Identifies the client, on this node or another, that waits for an answer, if there is one. It
 * holds no pointers, because the client may be gone before the answer is ready.
 */
struct requester {
	uint64_t client_serial; /* serial of a local client; 0 = none */
	uint32_t node;          /* node that forwarded the request; 0 = none */
	uint64_t req;           /* the request's number on that node */
	uint32_t uid;
	bool by_daemon;           /* no user waits; such a move yields to a user's move */
	bool brings_home;         /* with @by_daemon: a move for mosixctl bring */
	bool pulls;               /* with @by_daemon: a move for the job's tether */
	enum move_mode move_mode; /* only for a move */
};

/* Sends the answer @m, which is final unless m->more is set. Overwrites m->req. */
void request_answer(struct mosixd *d, const struct requester *who, Mosix__Reply *m);
/* Does the same with as many of m->jobs as fit, beginning with job @from (Request.jobs_from). */
void request_answer_jobs(struct mosixd *d, const struct requester *who, Mosix__Reply *m,
			 uint64_t from);
void request_fail(struct mosixd *d, const struct requester *who, int error, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* Refuses a request that only root may make. */
void request_fail_not_root(struct mosixd *d, const struct requester *who);
/* Sends a final answer that reports success. @text may be NULL. */
void request_done(struct mosixd *d, const struct requester *who, const char *text);

#endif
