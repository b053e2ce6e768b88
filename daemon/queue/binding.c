/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets and lifts the limits of each copy once; see binding.h. */
#include "daemon/queue/binding.h"

#include <unistd.h>

#include "common/cleanup.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/user_cgroup.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/copy_memory.h"

/* A copy whose limits this daemon has set or lifted. */
static struct known_copy {
	const struct copy *copy;
	bool is_bound;
	uint32_t memory_mib; /* that it needed then */
	UT_hash_handle hh;
} *known;

static struct known_copy *find_known(const struct copy *c)
{
	struct known_copy *k;

	HASH_FIND_PTR(known, &c, k);
	return k;
}

/* The job has grown where nothing bound it, and its limit would kill it at once. */
static bool has_outgrown(const struct copy *c)
{
	return c->need.memory_mib && copy_read_memory(c).bytes > (uint64_t)c->need.memory_mib << 20;
}

/* A job keeps its limit while it uses more than mosixctl update has left to it. */
static bool is_settled(const struct known_copy *k, bool binds)
{
	return k->is_bound == binds &&
	       (!binds || k->memory_mib == k->copy->need.memory_mib || has_outgrown(k->copy));
}

/* @is_new: the program has only just begun. */
static void update(const struct copy *c, bool is_new)
{
	static bool has_logged;
	const bool binds = c->d->config.conf.binds_needs;
	struct known_copy *k = find_known(c);
	char cgroup[CGROUP_PATH_MAX + 64];
	uint32_t memory_mib;
	struct err e;
	int r;

	/* An earlier daemon may have bound it. */
	if (!c->need.cpus || (k ? is_settled(k, binds) : !binds && !c->inherited))
		return;
	if (!k && (k = calloc(1, sizeof(*k)))) {
		k->copy = c;
		HASH_ADD_PTR(known, copy, k);
	}
	if (k) {
		k->is_bound = binds;
		k->memory_mib = c->need.memory_mib;
	}
	memory_mib = binds && (is_new || !has_outgrown(c)) ? c->need.memory_mib : 0;
	copy_cgroup(c, cgroup, sizeof(cgroup));
	r = user_cgroup_limit_copy(cgroup, c->in_user_cgroup ? c->uid : 0, binds ? c->need.cpus : 0,
				   memory_mib, &e);
	if (r < 0 && !has_logged && access(cgroup, F_OK) == 0) {
		log_err("Jobs run unbound in spite of [queue] binding: %s", e.text);
		has_logged = true;
	}
}

void binding_on_start(struct copy *c, Mosix__GuestStartResult *result)
{
	if (!result->error && !result->exec_error)
		update(c, !c->resume_mib);
}

void binding_on_copy_removed(struct copy *c)
{
	_cleanup_free_ struct known_copy *k = find_known(c);

	if (k)
		HASH_DEL(known, k);
}

void binding_tick(struct mosixd *d)
{
	for (const struct copy *c = copies_first(d); c; c = c->hh.next)
		if (c->state == MOSIX__GUEST_STATE__GUEST_RUNNING)
			update(c, false);
}
