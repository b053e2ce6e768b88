/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Groups the reports of guests and deputies, and looks at them once a second; see tied_workers.h.
 */
#include "daemon/home/tied_workers.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/hash.h"
#include "common/safe_text.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/record.h"
#include "daemon/home/start/spec.h"

#define WORKERS_MAX 1024 /* of a family, alive at one time */
#define PATIENCE_SECONDS 4
/* Runnable tasks are smoothed and count in 1/1000, so comparisons round them. */
#define TASK 1000u
#define HALF_TASK 500u

struct reason {
	uint64_t key;
	unsigned int total, alive; /* processes */
	char program[32];
	char text[400]; /* of the latest process, after the word "because" */
};

static struct tally {
	uint64_t root;
	struct reason reasons[TIED_REASONS_MAX];
	struct worker {
		pid_t pid;
		unsigned int reason;
	} workers[WORKERS_MAX];
	size_t count;
	unsigned int waited_seconds;
	UT_hash_handle hh;
} *tallies;

static struct tally *find_tally(uint64_t root)
{
	struct tally *t;

	HASH_FIND(hh, tallies, &root, sizeof(root), t);
	return t;
}

static struct tally *get_tally(uint64_t root)
{
	struct tally *t = find_tally(root);

	if (t)
		return t;
	t = calloc(1, sizeof(*t));
	if (!t)
		return NULL;
	t->root = root;
	HASH_ADD(hh, tallies, root, sizeof(t->root), t);
	return t;
}

/* Leaves out the words with numbers and paths, which differ between the workers of one pool. */
static uint64_t key_of(const struct reason *r)
{
	uint64_t key = hash_more(HASH_START, r->program, strlen(r->program));

	for (const char *word = r->text; *word; word += strspn(word, " ")) {
		const size_t len = strcspn(word, " ");

		if (strcspn(word, "/0123456789") >= len)
			key = hash_more(key, word, len);
		word += len;
	}
	return key;
}

/* Returns the entry for @key, which may be a new one; or NULL if all have living workers. */
static struct reason *get_reason(struct tally *t, uint64_t key)
{
	struct reason *rarest = NULL;

	for (struct reason *r = t->reasons; r < t->reasons + TIED_REASONS_MAX; r++) {
		if (r->key == key)
			return r;
		if (!r->alive && (!rarest || r->total < rarest->total))
			rarest = r;
	}
	if (rarest)
		*rarest = (struct reason){.key = key};
	return rarest;
}

static void remove_worker(struct tally *t, size_t i)
{
	t->reasons[t->workers[i].reason].alive--;
	t->workers[i] = t->workers[--t->count];
}

void tied_workers_forget(uint64_t root, pid_t pid)
{
	struct tally *t = find_tally(root);

	for (size_t i = 0; t && i < t->count; i++) {
		if (t->workers[i].pid != pid)
			continue;
		t->reasons[t->workers[i].reason].total--;
		remove_worker(t, i);
		return;
	}
}

static void add_worker(const struct job *root, pid_t pid, const char *program, const char *text)
{
	struct tally *t = root && root->spec->spread && pid > 0 ? get_tally(root->id) : NULL;
	struct reason latest = {0}, *r;

	if (!t)
		return;
	tied_workers_forget(root->id, pid);
	snprintf(latest.program, sizeof(latest.program), "%s", program);
	snprintf(latest.text, sizeof(latest.text), "%.*s", (int)sizeof(latest.text) - 1, text);
	r = t->count < WORKERS_MAX ? get_reason(t, key_of(&latest)) : NULL;
	if (!r)
		return;
	memcpy(r->program, text_make_safe(latest.program), sizeof(r->program));
	memcpy(r->text, text_make_safe(latest.text), sizeof(r->text));
	r->total++;
	r->alive++;
	t->workers[t->count++] = (struct worker){pid, (unsigned int)(r - t->reasons)};
}

void tied_workers_note(const struct job *root, pid_t pid, const Mosix__FamilyNote *m)
{
	struct err why;

	if (!m->program || !m->obstacle)
		return;
	err_set(&why, 0, "it %s", m->obstacle);
	add_worker(root, pid, m->program, why.text);
}

void tied_workers_job_measured(struct job *j)
{
	struct err why;

	if (!j->spec->automatic || !j->spec->name || !j->pull.successes)
		return;
	if (j->copy.node != j->d->config.self) {
		tied_workers_forget(j->spec->parent, j->deputy.pid);
		return;
	}
	err_set(&why, 0,
		"it had to come back: %s; avoid that in the workers, or give them more work in "
		"between",
		j->pull.why);
	add_worker(jobs_find(j->d, j->spec->parent), j->deputy.pid, j->spec->name, why.text);
}

void tied_workers_job_dropped(const struct job *j)
{
	struct tally *t = find_tally(j->id);

	if (!t)
		return;
	HASH_DEL(tallies, t);
	free(t);
}

/* ------------------------------------------------------------------------ telling the user */

static int by_total(const void *a, const void *b)
{
	const struct reason *x = a, *y = b;

	return (x->total < y->total) - (x->total > y->total);
}

size_t tied_workers_describe(const struct job *root, struct err ret[TIED_REASONS_MAX])
{
	const struct tally *t = find_tally(root->id);
	struct reason sorted[TIED_REASONS_MAX];
	size_t count = 0;

	if (!t)
		return 0;
	memcpy(sorted, t->reasons, sizeof(sorted));
	qsort(sorted, TIED_REASONS_MAX, sizeof(*sorted), by_total);
	for (const struct reason *r = sorted; count < TIED_REASONS_MAX && r->total; r++)
		err_set(&ret[count++], 0,
			"%s (%u process%s, %u alive) could not leave, because %s.", r->program,
			r->total, r->total == 1 ? "" : "es", r->alive, r->text);
	return count;
}

static bool has_cpu_for_child(const struct node *n, const struct job *j)
{
	struct node_facts f;

	if (n->number == j->copy.node || !node_is_reachable(n) ||
	    !job_spec_allows(j->spec, n->number) || !gossip_io_facts(n, &f))
		return false;
	return !(f.flags & (NODE_NO_GUESTS | NODE_DRAINING)) &&
	       f.runnable <= MAX(f.cpus, TASK) - HALF_TASK;
}

unsigned int tied_workers_idle_nodes(const struct job *j, const struct job_usage *u)
{
	unsigned int idle = 0;

	if (!job_is_active(j) || u->demand < MAX(u->used, TASK) + HALF_TASK)
		return 0;
	for (const struct node *n = nodes_first(j->d); n; n = n->hh.next)
		idle += has_cpu_for_child(n, j);
	return idle;
}

/* Returns 0 too while a split is under way: those who wait may be the next to leave. */
static unsigned int count_idle_nodes(const struct job *root)
{
	struct job_usage at_home = root->usage;

	for (const struct job *j = jobs_first(root->d); j; j = j->hh.next) {
		if (j->spec->parent != root->id || j->copy.node != root->copy.node ||
		    job_has_ended(j))
			continue;
		if (j->spec->split && j->copy.gen == 1)
			return 0;
		at_home.demand += j->usage.demand;
		at_home.used += j->usage.used;
	}
	return tied_workers_idle_nodes(root, &at_home);
}

static void tell_if_waiting(struct tally *t, struct job *root)
{
	const unsigned int idle = t->count ? count_idle_nodes(root) : 0;
	const struct reason *most = t->reasons;
	struct err line;

	if (!idle) {
		t->waited_seconds -= t->waited_seconds > 0;
		return;
	}
	if (++t->waited_seconds < PATIENCE_SECONDS || (!root->client && !root->spec->detach))
		return;
	for (const struct reason *r = t->reasons; r < t->reasons + TIED_REASONS_MAX; r++)
		if (r->alive > most->alive)
			most = r;
	err_set(&line, 0, "%s waits at home beside %u idle node%s, because %s", most->program, idle,
		idle == 1 ? "" : "s", most->text);
	root->warned.of_tied_workers = true;
	(void)job_write_record(root);
	deputy_send_notice(root, line.text);
}

/* A worker counts for the second in which it ends, so that a series of short programs does too. */
void tied_workers_sampled(struct mosixd *d)
{
	for (struct tally *t = tallies; t; t = t->hh.next) {
		struct job *root = jobs_find(d, t->root);

		if (root && !root->warned.of_tied_workers)
			tell_if_waiting(t, root);
		for (size_t i = t->count; i > 0; i--)
			if (kill(t->workers[i - 1].pid, 0) < 0)
				remove_worker(t, i - 1);
	}
}
