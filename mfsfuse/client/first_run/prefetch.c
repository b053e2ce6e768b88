/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements prefetch.h. Each prefetch has a thread, which sends a wave and waits for it. */
#include "mfsfuse/client/first_run/prefetch.h"

#include <unistd.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/hash.h"
#include "common/job_id.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/local_opens.h"
#include "mfsfuse/client/first_run/learning.h"
#include "mfsfuse/client/first_run/plan.h"
#include "mfsfuse/wire/start_thread.h"

#define LIMIT_MS TEST_NUMBER("mfs/prefetch-ms", 1000)
#define HOME_THREADS_MAX 2u /* their waves leave the server threads for other requests */
#define PROGRAMS_MAX 1024u

struct prefetch {
	fuse_req_t req; /* NULL once the guest has gone on */
	struct peer *ordinary, *sealed;
	struct mfs_start start;
	struct timespec deadline;
	struct plan *plan;
	unsigned int pending; /* calls of this wave; protected by the lock */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the next two */
static uint64_t programs[PROGRAMS_MAX]; /* a ring of those that have started here */
static unsigned int program_count;
static pthread_cond_t wave_ended = PTHREAD_COND_INITIALIZER;

/* ------------------------------------------------------------------ waves */

static void release_guest(struct prefetch *f)
{
	if (f->req)
		fuse_reply_ioctl(steal_ptr(f->req), 0, NULL, 0);
}

static void done_call(struct call *c, struct result *r)
{
	struct prefetch *f = c->prefetch;

	if (c->h.op == MFS_OP_GET_PROFILE)
		f->plan = r->err ? NULL : plan_new(f->sealed, r->in);
	else if (c->h.op != MFS_OP_PING)
		plan_take(f->plan, c, r);
	LOCK_SCOPE(&lock);
	if (--f->pending == 0)
		pthread_cond_broadcast(&wave_ended);
}

/* Returns false if the guest still waits at its deadline. */
static bool await_wave(const struct prefetch *f)
{
	int r = 0;

	LOCK_SCOPE(&lock);
	while (f->pending && r == 0) {
		if (f->req)
			r = pthread_cond_clockwait(&wave_ended, &lock, CLOCK_MONOTONIC,
						   &f->deadline);
		else
			pthread_cond_wait(&wave_ended, &lock);
	}
	return !f->pending;
}

static void run_wave(struct prefetch *f, const struct wave *w)
{
	f->sealed->counts.requests++;
	f->pending = w->count;
	for (unsigned int n = 0; n < w->count; n++) {
		struct call *c = w->calls[n];

		c->h.uid = f->start.uid;
		c->h.gid = f->start.gid;
		c->prefetch = f;
		local_call(c, done_call);
	}
	while (!await_wave(f))
		release_guest(f);
}

/* The PING sets up the other connection at the same time. */
static void fetch_profile(struct prefetch *f)
{
	struct call *get = call_new_internal(f->sealed, MFS_OP_GET_PROFILE, &(struct mfs_fh){0}, 0),
		    *ping;

	if (!get)
		return;
	get->h.a = f->start.program;
	ping = call_new_internal(f->ordinary, MFS_OP_PING, &(struct mfs_fh){0}, 0);
	run_wave(f, &(struct wave){.calls = {get, ping}, .count = ping ? 2 : 1});
}

static bool is_asking_for_grants(struct peer *p)
{
	LOCK_SCOPE(&p->lock);
	return p->deleg_requested;
}

static void *prefetch_thread(void *arg)
{
	_cleanup_free_ struct prefetch *f = arg;
	const int64_t end_ms = clock_ms() + LIMIT_MS;
	struct wave w;

	f->deadline = clock_deadline(LIMIT_MS);
	fetch_profile(f);
	/* A new connection asks just after our first wave. */
	while (clock_ms() < end_ms &&
	       (is_asking_for_grants(f->ordinary) || is_asking_for_grants(f->sealed)))
		usleep(200);
	while (f->plan && clock_ms() < end_ms) {
		plan_next_wave(f->plan, &w);
		if (!w.count)
			break;
		run_wave(f, &w);
	}
	FAIL_POINT("mfs/prefetched");
	release_guest(f);
	plan_free(f->plan);
	f->sealed->prefetches--;
	return NULL;
}

/* ------------------------------------------------------------------ starts */

/* Remembers the home, user and program. Returns true if they are new. */
static bool check_first_start(const struct mfs_start *s)
{
	const uint64_t words[] = {jobid_home(s->job), s->uid, s->program};
	const uint64_t key = hash_words(HASH_START, words, ARRAY_SIZE(words));

	LOCK_SCOPE(&lock);
	for (unsigned int n = 0; n < PROGRAMS_MAX; n++)
		if (programs[n] == key)
			return false;
	programs[program_count++ % PROGRAMS_MAX] = key;
	return true;
}

static bool try_thread(const struct prefetch *arguments)
{
	struct prefetch *f = malloc(sizeof(*f));

	if (!f)
		return false;
	*f = *arguments;
	if (++f->sealed->prefetches <= HOME_THREADS_MAX && thread_start(prefetch_thread, f, 0) == 0)
		return true;
	f->sealed->prefetches--;
	free(f);
	return false;
}

void prefetch_start(fuse_req_t req, const struct mfs_start *start)
{
	struct prefetch f = {
		.req = req, .ordinary = peer_find(jobid_home(start->job)), .start = *start};

	f.sealed = f.ordinary ? peer_view(f.ordinary, f.ordinary->number) : NULL;
	if (f.sealed)
		learning_begin(f.sealed, start, fuse_req_ctx(req)->pid);
	if (!f.sealed || f.sealed->prefetches >= HOME_THREADS_MAX || !check_first_start(start) ||
	    request_is_resent() || !try_thread(&f))
		release_guest(&f);
}
