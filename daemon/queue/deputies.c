/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Watches the deputies of waiting jobs, and knows their connections; see deputies.h. */
#include "daemon/queue/deputies.h"

#include <errno.h>

#include "common/cleanup.h"
#include "common/user_count.h"
#include "daemon/base/mosixd.h"
#include "daemon/home/family.h"

#define DEPUTIES_PER_USER 4096 /* each takes a descriptor */

struct family_pid {
	uint64_t root, pid;
};

static struct waiting_deputy {
	struct mosixd *d;
	struct waiting_job *job;
	struct process process;
	uint64_t client; /* its serial; 0: none */
	struct ev_io watcher;
	deputy_died_fn *died;
	struct family_pid inner; /* root 0: it is not in family_deputies */
	UT_hash_handle hh, by_inner;
} *deputies, *family_deputies;

static struct user_count *per_user;

static struct waiting_deputy *find_pid(pid_t pid)
{
	struct waiting_deputy *x;

	HASH_FIND(hh, deputies, &pid, sizeof(pid), x);
	return x;
}

static struct waiting_deputy *deputy_of(const struct waiting_job *w)
{
	struct waiting_deputy *x = find_pid(w->record->deputy_pid);

	return x && x->job == w ? x : NULL;
}

static void on_died(struct ev_loop *loop, struct ev_io *watcher, int revents)
{
	const struct waiting_deputy *x = watcher->data;

	ev_io_stop(loop, watcher);
	x->died(x->d, x->job);
}

/* The deputy is a client, except after a restart. */
static int open_deputy(struct process *ret, const struct mosixd *d, const Mosix__WaitingJob *m)
{
	for (const struct client *c = d->clients.list; c; c = c->next)
		if (c->process.pid == m->deputy_pid && c->process.start == m->deputy_start)
			return process_copy(ret, &c->process);
	return process_open_of_user(ret, m->deputy_pid, m->deputy_start, m->uid);
}

int deputies_add(struct mosixd *d, struct waiting_job *w, deputy_died_fn *died)
{
	_cleanup_free_ struct waiting_deputy *fresh = malloc(sizeof(*fresh));
	const Mosix__WaitingJob *m = w->record;
	struct waiting_deputy *x;
	int r;

	if (!fresh || find_pid(m->deputy_pid) ||
	    !user_count_add(&per_user, m->uid, DEPUTIES_PER_USER))
		return -EAGAIN;
	*fresh = (struct waiting_deputy){.d = d, .job = w, .died = died};
	r = open_deputy(&fresh->process, d, m);
	if (r < 0) {
		user_count_remove(&per_user, m->uid);
		return r;
	}
	x = steal_ptr(fresh);
	reader_start(d->loop, &x->watcher, on_died, x, x->process.pidfd);
	HASH_ADD(hh, deputies, process.pid, sizeof(pid_t), x);
	return 0;
}

void deputies_remove(const struct waiting_job *w)
{
	struct waiting_deputy *x = deputy_of(w);

	if (!x)
		return;
	HASH_DEL(deputies, x);
	if (x->inner.root)
		HASH_DELETE(by_inner, family_deputies, x);
	user_count_remove(&per_user, w->record->uid);
	ev_io_stop(x->d->loop, &x->watcher);
	process_close(&x->process);
	free(x);
}

static struct waiting_job *job_of(const struct waiting_deputy *x)
{
	return x && !process_has_ended(&x->process) ? x->job : NULL;
}

struct waiting_job *deputies_find_job(pid_t pid)
{
	return job_of(find_pid(pid));
}

void deputies_note_family(const struct waiting_job *w, const struct client *c, uint32_t pid)
{
	struct waiting_deputy *x = deputy_of(w);

	if (!x || x->inner.root)
		return;
	x->inner = (struct family_pid){family_root_of(c->d, c->inside), pid};
	if (x->inner.root)
		HASH_ADD(by_inner, family_deputies, inner, sizeof(x->inner), x);
}

struct waiting_job *deputies_find_job_for(const struct client *asker, pid_t pid)
{
	const struct family_pid key = {family_root_of(asker->d, asker->inside), (uint64_t)pid};
	struct waiting_deputy *x;

	if (!asker->inside)
		return deputies_find_job(pid);
	/* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): all bytes are set */
	HASH_FIND(by_inner, family_deputies, &key, sizeof(key), x);
	return job_of(x);
}

void deputies_attach(const struct waiting_job *w, struct client *c)
{
	struct waiting_deputy *x = deputy_of(w);

	if (!x)
		return;
	x->client = c ? c->serial : 0;
	if (c)
		c->pending_requests++; /* so that it is not closed as idle */
}

struct client *deputies_client(const struct waiting_job *w)
{
	const struct waiting_deputy *x = deputy_of(w);

	return x ? clients_find(x->d, x->client) : NULL;
}
