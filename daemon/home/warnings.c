/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares clocks, and the names of IPC objects; see warnings.h. */
#include "daemon/home/warnings.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/safe_text.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "job/container/ipc_names.h"

#define SKEW_MS 2000
#define CLAIM_MS 3000 /* a job that has such names reports them once a second */

/* Says which job has reported a name last. The oldest claim comes first. */
static struct claim {
	char key[sizeof("4294967295 ") + IPC_NAME_MAX]; /* user and name */
	uint64_t job;
	int64_t made_ms;
	UT_hash_handle hh;
} *claims;

static void warn(struct job *j, char *text)
{
	log_warn("Job %s: %s", jobid_str(j->id).s, text_make_safe(text));
	deputy_send_notice(j, text);
}

/* A family gets one warning, not one for each of its children. So does a job with parts. */
void warnings_check_clock(struct job *j)
{
	const struct node *n = job_runs(j) ? nodes_find(j->d, j->copy.node) : NULL;
	struct job *told = job_freezes_with(j) ? jobs_find(j->d, job_freezes_with(j)) : j;
	char text[ERR_MAX];

	if (!n || !told || told->warned.of_clock || MAX(n->ahead_ms, n->behind_ms) < SKEW_MS)
		return;
	told->warned.of_clock = true;
	snprintf(text, sizeof(text),
		 "the job runs on %s, whose clock is %" PRId64 " s %s that of its home, so it "
		 "misjudges the age of files; synchronise the clocks, or run the job with -h",
		 node_title(j->d, n->number), (MAX(n->ahead_ms, n->behind_ms) - 500) / 1000 + 1,
		 n->ahead_ms > n->behind_ms ? "ahead of" : "behind");
	warn(told, text);
}

static void drop_claims_before(int64_t ms)
{
	struct claim *c, *next;

	HASH_ITER (hh, claims, c, next) {
		if (c->made_ms >= ms)
			return;
		HASH_DEL(claims, c);
		free(c);
	}
}

/* Claims @name for @j. Returns the other job that had it, or NULL. */
static struct job *claim(const struct job *j, const char *name)
{
	struct claim *c, made = {.job = j->id, .made_ms = clock_ms()};
	struct job *other = NULL;

	snprintf(made.key, sizeof(made.key), "%u %s", j->spec->uid, name);
	HASH_FIND_STR(claims, made.key, c);
	if (c) {
		other = jobs_find(j->d, c->job);
		HASH_DEL(claims, c);
	} else {
		c = malloc(sizeof(*c));
	}
	if (!c)
		return NULL;
	*c = made;
	HASH_ADD_STR(claims, key, c);
	return other && other != j && job_runs(other) ? other : NULL;
}

static void warn_of_ipc(struct job *j, const char *name, const struct job *other)
{
	char text[ERR_MAX];

	if (j->warned.of_ipc)
		return;
	j->warned.of_ipc = true;
	snprintf(text, sizeof(text),
		 "the job and %s%s each have their own %.80s, so it does not keep them apart; if "
		 "they use the same data, end one at once and check that data; -h gives a job the "
		 "System V IPC of its home, and --home-shm its semaphores",
		 other ? "job " : "a program at home", other ? jobid_str(other->id).s : "", name);
	warn(j, text);
}

void warnings_check_ipc(struct job *j, const Mosix__GuestStats *m)
{
	drop_claims_before(clock_ms() - CLAIM_MS);
	for (size_t i = 0; i < MIN(m->n_ipc_names, IPC_NAMES_MAX); i++) {
		const char *name = m->ipc_names[i];
		struct job *other = claim(j, name);

		if (other)
			warn_of_ipc(other, name, j);
		if (other || ipc_name_exists(name, j->spec->uid))
			warn_of_ipc(j, name, other);
	}
}

void warnings_free(void)
{
	drop_claims_before(INT64_MAX);
}
