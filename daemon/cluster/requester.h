/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers a user's request. daemon/api/requests.c hands a struct requester down with each request,
 * so that any part can answer it, at once or later, whether the user is on this node or on another.
 */
#ifndef MOSIX_DAEMON_CLUSTER_REQUESTER_H
#define MOSIX_DAEMON_CLUSTER_REQUESTER_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct mosixd;

/* More rows would not fit into one answer. */
#define REPORT_ROWS_MAX 6000u

enum move_mode {
	MOVE_AS_CONFIGURED,
	MOVE_LIVE, /* the job's memory is copied while the job runs */
	MOVE_STOP, /* … when it stands still */
};

/* Who waits for an answer: a client here, or one of another node. Plain values: the client may be
 * gone when the answer is there. */
struct requester {
	uint64_t client; /* serial; 0 = none */
	uint32_t node;   /* that forwarded it; 0 = none */
	uint64_t req;    /* its number there */
	uint32_t uid;
	bool automatic; /* nobody: a decision of this cluster, which gives way to a user's word */
	bool bring;     /* the same, because a user wants his jobs back */
	enum move_mode mode; /* of a move */
};

/* Sends @m; the last one unless @m->more. Its req is set here. */
void request_answer(struct mosixd *d, const struct requester *who, Mosix__Reply *m);
void request_fail(struct mosixd *d, const struct requester *who, int error, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* Sends a last answer that reports success. @text may be NULL. */
void request_done(struct mosixd *d, const struct requester *who, const char *text);

#endif
