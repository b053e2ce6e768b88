/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the jobs of a line in order. Like jobs form a kind, a user's kinds are sorted by their
 * first jobs, and users by rank and recent use. Each change takes logarithmic time.
 */
#ifndef MOSIX_POLICY_QUEUE_BACKLOG_H
#define MOSIX_POLICY_QUEUE_BACKLOG_H

#include "policy/queue/line.h"

#define FRONT_MAX 256u

struct backlog;

/* Jobs whose requests differ only in number and time. It ends with its last job. */
struct kind {
	struct line_request first;
	uint64_t id; /* never used again */
	uint32_t count;

	/* The line's notes, which are 0 at first. */
	uint32_t first_asked;   /* 1 + the position of a node, counted from home */
	uint32_t gatherer;      /* the node that gathers room; of several, the furthest from it */
	uint32_t changes;       /* of the gatherer since the first job became the first */
	uint32_t gathered_s;    /* since the last of those events */
	bool has_lost_race;     /* it holds nodes, but another job has got one of the rest */
	int64_t exact_until_ms; /* see is_exact() in line.c */
};

/* Such a job goes before its user's like jobs. */
static inline bool has_begun(const struct line_request *rq)
{
	return rq->resumes || rq->held_count;
}

typedef bool backlog_filter(void *data, const struct kind *k);

/* The front has only kinds that pass @has_node. Returns NULL if out of memory. */
struct backlog *backlog_new(uint64_t seed, backlog_filter *has_node, void *data);
void backlog_free(struct backlog *b);

/* Returns NULL if out of memory. */
struct line_job *backlog_add(struct backlog *b, const struct line_request *rq);
void backlog_remove(struct backlog *b, struct line_job *j);
const struct kind *backlog_kind(const struct line_job *j);
bool backlog_is_first(const struct line_job *j); /* of its kind */
/* Fills in the counts of jobs and first_ahead. */
struct line_place backlog_place(const struct backlog *b, const struct line_job *j);

void backlog_note_use(struct backlog *b, int64_t now_ms, uint32_t uid, double cpu_seconds);
double backlog_use(const struct kind *k, int64_t now_ms);

/* Says that the filter may now pass kinds that it has refused. */
void backlog_review(struct backlog *b);
/*
 * Lists the first kind of each user, then their second kinds, and so on. @ret_users gets the place
 * of each kind's user, which is below FRONT_MAX. Returns the length of both lists.
 */
size_t backlog_front(struct backlog *b, struct kind *ret[FRONT_MAX], uint32_t ret_users[FRONT_MAX]);

#endif
