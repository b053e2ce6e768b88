/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drives this home's line (policy/queue/line.h): sends its wishes to nodes, and takes grants. */
#ifndef MOSIX_DAEMON_QUEUE_ASKING_H
#define MOSIX_DAEMON_QUEUE_ASKING_H

#include <ev.h>

#include "policy/queue/line.h"
#include "proto/mosix.pb-c.h"

struct mosixd;
struct node;

struct grant_ref {
	uint32_t node; /* 0: none */
	uint64_t serial;
};

/* Must take @job out of the line or pause the node, and must use or decline @grant. */
typedef void granted_fn(struct mosixd *d, uint64_t job, struct grant_ref grant);

int asking_new(struct mosixd *d, granted_fn *granted);

/* Returns NULL if out of memory. */
struct line_job *asking_add(struct mosixd *d, const struct line_request *rq);
/* Accepts NULL, and returns NULL. */
struct line_job *asking_remove(struct mosixd *d, struct line_job *j);
struct line_place asking_explain(const struct line_job *j);
/* Converts a time since the epoch to one for line_request.since_ms. */
int64_t asking_time_ms(uint64_t epoch_ms);

/* Gives the room back, and clears @grant. That does no harm if a job has used it. */
void asking_decline(struct mosixd *d, struct grant_ref *grant);
/* Withdraws the wishes at @node for a few seconds, because a job of @uid could not start there. */
void asking_pause(struct mosixd *d, uint32_t node, uint32_t uid);

/* For the subscriptions. */
int asking_on_offer(struct mosixd *d, uint32_t from, const Mosix__RoomOffer *m);
void asking_on_link_down(const struct node *n);
void asking_mark_links(struct mosixd *d);
void asking_tick(struct mosixd *d);

#endif
