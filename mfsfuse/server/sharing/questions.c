/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the list of open questions, and counts their answers; see questions.h. */
#include "mfsfuse/server/sharing/questions.h"

#include <stdlib.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/session/connection.h"

#define ANSWER_MS 2000
#define WRITE_BACK_MS 600000

struct question {
	struct question *prev, *next;
	question_for_fn *is_for;
	const void *arg;
	struct mfs_hdr callback;
	unsigned int asked, answered;
	uint64_t written_bytes; /* by those who are asked */
	bool yes;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the list and the answers */
static pthread_cond_t answered = PTHREAD_COND_INITIALIZER;
static struct question *questions;

static void ask_session(struct session *s, void *arg)
{
	struct question *q = arg;
	struct mfs_hdr callback = q->callback;

	if (q->is_for(s, q->arg, &callback.node))
		q->asked += conn_callback(s, &callback, NULL);
}

static void add_written(struct session *s, void *arg)
{
	struct question *q = arg;
	struct mfs_fh node;

	if (q->is_for(s, q->arg, &node))
		q->written_bytes += s->written_bytes;
}

/* Returns true if those who are asked have written since the last call. */
static bool check_progress(struct question *q)
{
	const uint64_t before = q->written_bytes;

	q->written_bytes = 0;
	sessions_each(add_written, q);
	return q->written_bytes != before;
}

/* Returns false after a timeout. */
static bool await_answers(const struct question *q)
{
	const struct timespec end = clock_deadline(ANSWER_MS);

	LOCK_SCOPE(&lock);
	while (!q->yes && q->answered < q->asked)
		if (pthread_cond_clockwait(&answered, &lock, CLOCK_MONOTONIC, &end))
			return false;
	return true;
}

bool questions_ask(enum mfs_question kind, uint64_t job, question_for_fn *is_for, const void *arg)
{
	struct question q = {
		.is_for = is_for, .arg = arg, .callback = {.op = MFS_OP_ASK, .b = kind, .c = job}};
	const int64_t end_ms = clock_ms() + (kind == MFS_ASK_SHARE ? WRITE_BACK_MS : 0);

	/* The number is random, so that only the clients that get the question can answer it. */
	arc4random_buf(&q.callback.a, sizeof(q.callback.a));
	pthread_mutex_lock(&lock);
	DL_APPEND(questions, &q);
	pthread_mutex_unlock(&lock);
	(void)check_progress(&q);
	sessions_each(ask_session, &q);
	/* A client that writes gigabytes back is not silent. */
	while (!await_answers(&q) && clock_ms() < end_ms && check_progress(&q))
		;
	LOCK_SCOPE(&lock);
	DL_DELETE(questions, &q);
	return q.yes;
}

int op_answer(struct request *rq, struct reply *rp)
{
	struct question *q;

	LOCK_SCOPE(&lock);
	DL_SEARCH_SCALAR(questions, q, callback.a, rq->h.a);
	if (q) {
		q->answered++;
		q->yes = q->yes || rq->h.b;
		pthread_cond_broadcast(&answered);
	}
	return 0;
}
