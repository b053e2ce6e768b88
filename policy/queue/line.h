/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The waiting jobs of one home that could start now. The line decides which wishes go to which
 * node, and which job gets a grant. The code is pure; daemon/queue/ and mosix-sim call it.
 *
 * After any changes, and once a second, call line_next_wishes() until it returns 0. Send a declined
 * grant back together with that node's next wishes.
 */
#ifndef MOSIX_POLICY_QUEUE_LINE_H
#define MOSIX_POLICY_QUEUE_LINE_H

#include <stddef.h>

#include "policy/balance/facts.h"
#include "policy/queue/cards.h"

struct line;
struct line_job;

struct line_request {
	uint64_t job;
	struct need need;
	int64_t since_ms;        /* of its submission, which may be negative */
	bool resumes;            /* it is parked, and so goes before its user's like jobs */
	bool needs_home_cpu;     /* it avoids nodes with NODE_LESSER_CPU */
	const uint32_t *allowed; /* sorted nodes, which the line copies; NULL: any */
	uint32_t allowed_count;

	/* A job with several nodes gets them one by one. Add it again soon after each grant. */
	uint32_t further_nodes; /* that it needs after this one */
	const uint32_t *held;   /* those that it has, valid while it is in the line */
	uint32_t held_count;
};

/* Returns NULL if out of memory. */
struct line *line_new(uint32_t self, uint64_t seed);
struct line *line_free(struct line *l); /* returns NULL */

/* The job must not be in the line yet. If it comes back, it gets its former place. Returns NULL if
 * out of memory. */
struct line_job *line_add(struct line *l, const struct line_request *rq);
void line_remove(struct line *l, struct line_job *j);

/* Adds or updates a node that can be asked, this one included. Returns 0 or -ENOMEM. */
int line_set_node(struct line *l, const struct node_facts *n);
/* Follows that call once the GPUs of the node are known. */
void line_set_cards(struct line *l, uint32_t node, const struct cards *c);
/* The link to @node is gone, and with it all wishes and grants. */
void line_forget_node(struct line *l, uint32_t node);
void line_heard(struct line *l, int64_t now_ms, uint32_t node, const struct room_report *report);
/* Adds to the recent use of @uid through this home. */
void line_note_use(struct line *l, int64_t now_ms, uint32_t uid, double cpu_seconds);

/* Returns a node whose wishes have to be replaced by those in @ret, perhaps by none; or 0. */
uint32_t line_next_wishes(struct line *l, int64_t now_ms, struct wish ret[WISHES_MAX],
			  size_t *ret_count);
/*
 * Returns the job that gets the room, which the caller then removes; or 0 to decline it. Either
 * way line_next_wishes() will return @node, if the line knows it.
 */
uint64_t line_match(struct line *l, int64_t now_ms, uint32_t node, const struct grant *g);

struct line_place {
	uint32_t ahead;       /* jobs of the same user that go first */
	uint64_t first_ahead; /* the first of those */
	uint32_t other_jobs;  /* of other users, who take turns with this one */
	uint32_t node;    /* the allowed node that is nearest to having room; 0: none takes it */
	bool is_reserved; /* that node gathers room for the job */
	struct room_report report; /* of that node */
	bool lacks_cards;          /* that report shows too few free GPUs */
};

/*
 * Says what @j waits for, and changes nothing. If that is node 0, a job that holds nodes should
 * give them up, because it will not get the rest soon.
 */
struct line_place line_explain(struct line *l, const struct line_job *j);

#endif
