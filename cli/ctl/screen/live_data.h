/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The current nodes and jobs for mosixctl top, mon and nodes --watch. They are fetched from mosixd
 * once per interval, without ever blocking keyboard input.
 */
#ifndef MOSIX_CLI_CTL_SCREEN_LIVE_DATA_H
#define MOSIX_CLI_CTL_SCREEN_LIVE_DATA_H

#include <stdint.h>

#include "cli/base/human.h"
#include "cli/ctl/core/async_client.h"

#define LIVE_WAITING_MAX 500 /* a screen lists the oldest waiting jobs, and counts the rest */

struct live {
	int interval_ms;
	bool wants_jobs; /* false: fetch only the nodes */
	bool all;        /* every user's jobs */
	bool tree;       /* a row for each child of a family */
	struct async_client nodes_client, jobs_client, action;
	Mosix__Reply *nodes, *jobs; /* the latest replies; NULL: none yet */
	Mosix__Reply *next_jobs;    /* becomes @jobs when its waiting jobs have come */
	struct err problem;         /* why updates fail; "" if they work */
	int64_t next_ms;            /* when to ask again */
	uint32_t failures;          /* consecutive failed requests */
};

void live_init(struct live *l, int interval_ms);
void live_done(struct live *l);
/* Makes the next live_wait() refresh the data at once. */
void live_refresh_now(struct live *l);

/*
 * Waits for input on @fd (-1: none), a reply, or the next refresh. *ret_answer receives a reply to
 * the request on l->action, or NULL. If that request's connection fails, *ret_answer is an error
 * reply made here.
 */
void live_wait(struct live *l, int fd, Mosix__Reply **ret_answer);

/* Formats what waits in a reply to OP_PS, like ", 900 waiting, 1 parked", or "". */
struct human live_queue_text(const Mosix__Reply *jobs);

#endif
