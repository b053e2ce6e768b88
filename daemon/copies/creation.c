/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds a copy to the table, gives it a guest, and frees it at last (copies.h). */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/job_marks.h"
#include "common/mfs/lost_writes.h"
#include "common/net/message.h"
#include "common/protocol.h"
#include "daemon/base/cgroups.h"
#include "daemon/base/connection.h"
#include "daemon/base/jobs_cgroup.h"
#include "daemon/base/kernel_limits.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/journal.h"
#include "daemon/base/user_cgroup.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/copies/guest_pool.h"
#include "daemon/copies/need.h"
#include "daemon/copies/own_nfs.h"
#include "daemon/copies/scratch.h"
#include "daemon/journal.pb-c.h"
#include "job/container/home_mounts.h"
#include "job/container/job_spec.h"

/* The list of a home's copies must fit into one GuestList. */
#define COPIES_MAX TEST_NUMBER("copies/max", 8192)

static void on_guest_died(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct copy *c = w->data;

	ev_io_stop(loop, w);
	process_reap(&c->process);
	process_close(&c->process);
	/* It has died before it could reconnect. Its successor may yet do so. */
	if (!c->state_known && !c->killed) {
		copy_await_guest(c);
		return;
	}
	c->process_ended = true;
	/* The connection may still bring its last messages, or those of a successor. */
	if (!c->conn)
		copy_on_guest_gone(c);
}

void copy_watch_guest(struct copy *c)
{
	if (c->process.pidfd < 0)
		return;
	ev_io_stop(c->d->loop, &c->died);
	reader_start(c->d->loop, &c->died, on_guest_died, c, c->process.pidfd);
}

struct copy *copy_add(struct mosixd *d, uint64_t job, uint32_t gen)
{
	struct copy *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->d = d;
	c->key.job = job;
	c->key.gen = gen;
	c->process.pidfd = -1;
	timer_init(&c->timer, copy_on_timer, c);
	HASH_ADD(hh, d->copies->table, key, sizeof(c->key), c);
	d->copies->foreign_count += copy_is_live_and_foreign(c);
	PUBLISH(d, copy_added, c);
	return c;
}

static bool has_copy_of(const struct mosixd *d, uint64_t job)
{
	for (const struct copy *c = d->copies->table; c; c = c->hh.next)
		if (c->key.job == job)
			return true;
	return false;
}

struct copy *copy_free(struct copy *c)
{
	const uint64_t job = c->key.job;
	struct mosixd *d = c->d;

	if (journal_remove(JOURNAL_GUESTS, copy_title(c)) < 0)
		log_warn("Cannot remove the record of copy %s", copy_title(c));
	lost_writes_forget(job);
	scratch_discard(c);
	copy_drop(c);
	if (!has_copy_of(d, job))
		job_marks_forget(job);
	copies_check_all_known(d);
	return NULL;
}

/* A new copy needs its user's cgroup before it has made its own there. */
static bool is_user_cgroup_needed(const struct mosixd *d, uint32_t uid)
{
	for (const struct copy *c = d->copies->table; c; c = c->hh.next)
		if (c->in_user_cgroup && c->uid == uid)
			return true;
	return false;
}

void copy_drop(struct copy *c)
{
	HASH_DEL(c->d->copies->table, c);
	c->d->copies->foreign_count -= copy_is_live_and_foreign(c);
	PUBLISH(c->d, copy_removed, c);
	ev_io_stop(c->d->loop, &c->died);
	ev_timer_stop(c->d->loop, &c->timer);
	process_close(&c->process);
	conn_free(c->conn);
	msg_free(c->exit_report);
	copy_usage_free(c);
	copy_settings_done(&c->settings);
	if (c->in_user_cgroup && !is_user_cgroup_needed(c->d, c->uid))
		user_cgroup_remove_if_empty(c->uid);
	free(c);
}

static void take_description(struct copy *c, const Mosix__JobSpec *spec)
{
	c->uid = spec->uid;
	c->need = need_of_spec(spec);
	/* Only a start has its cards from this node's room. */
	c->cards = c->state == MOSIX__GUEST_STATE__GUEST_STARTING ? spec->cards : 0;
	c->detached = spec->detach;
	c->start_time = (uint64_t)time(NULL);
	snprintf(c->name, sizeof(c->name), "%s", spec->name ? spec->name : "");
	spec_command(spec, c->command, sizeof(c->command));
}

static bool is_restricted_home(const struct mosixd *d, uint32_t home)
{
	return home != d->config.self && exports_restrict_tree(&d->config.exports, home, "/");
}

/*
 * Lists the trees that the job's home may not use freely here, among "/" and the job's same_trees.
 * The lists of @m must have room for them, and borrow from @spec.
 */
static void list_restricted_trees(const struct copy *c, const Mosix__JobSpec *spec,
				  Mosix__GuestAssign *m)
{
	const struct exports *exports = &c->d->config.exports;
	const uint32_t home = jobid_home(c->key.job);
	static uint8_t root[] = "/";

	if (!is_restricted_home(c->d, home))
		return;
	m->restricted_trees[m->n_restricted_trees++] = (ProtobufCBinaryData){1, root};
	for (size_t i = 0; i < spec->n_same_trees; i++) {
		const ProtobufCBinaryData *tree = &spec->same_trees[i];
		_cleanup_free_ char *path =
			tree->len ? strndup((const char *)tree->data, tree->len) : NULL;
		const bool uniform =
			path && *path == '/' && exports_are_uniform(exports, home, path);
		const enum export_access access =
			uniform ? exports_access(exports, home, path) : EXPORT_NONE;

		if (access == EXPORT_READ)
			m->read_only_trees[m->n_read_only_trees++] = *tree;
		else if (access != EXPORT_WRITE)
			m->restricted_trees[m->n_restricted_trees++] = *tree;
	}
}

/* True if a guest can build the container for the next such copy in advance. */
static bool is_plain_start(const struct copy *c, const Mosix__JobSpec *spec)
{
	return c->state == MOSIX__GUEST_STATE__GUEST_STARTING && !spec->restore_file &&
	       !spec->network && !spec->spread && !spec->split && !spec->resident && !c->cards &&
	       (!spec->parent || jobid_home(c->key.job) == jobid_home(spec->parent));
}

/* @trees holds only what all children of a family share, or all other jobs of a user and home. */
static int take_spare(struct copy *c, const Mosix__JobSpec *spec, Mosix__GuestAssign trees,
		      int *ret_fd)
{
	Mosix__GuestPrepare order = MOSIX__GUEST_PREPARE__INIT;
	Mosix__JobSpec mounts = job_spec_for_mounts(spec);

	trees.has_job = true;
	trees.job = spec->parent ? spec->parent : jobid_make(jobid_home(c->key.job), 0);
	order.assign = &trees;
	order.spec = &mounts;
	return guest_pool_take(c->d, is_plain_start(c, spec) ? &order : NULL, &c->process, ret_fd);
}

/*
 * Only a job's first copy uses this node's mounts of NFS: a later one could miss what the job has
 * written elsewhere, and could not take over its locks. The list borrows from @spec.
 */
static void list_own_trees(const struct copy *c, const Mosix__JobSpec *spec, Mosix__GuestAssign *m)
{
	_cleanup_(mount_table_done) struct mount_table table = {0};

	if (!spec->n_nfs_mounts || spec->n_nfs_mounts > MOUNTS_MAX ||
	    c->state != MOSIX__GUEST_STATE__GUEST_STARTING || spec->restore_file || spec->parent ||
	    m->n_restricted_trees || mount_table_read(&table, 0) < 0)
		return;
	for (size_t i = 0; i < spec->n_nfs_mounts; i++) {
		char *point = spec->nfs_mounts[i]->point;

		if (own_nfs_matches(&table, spec->nfs_mounts[i]))
			m->own_trees[m->n_own_trees++] =
				(ProtobufCBinaryData){strlen(point), (uint8_t *)point};
	}
}

static int assign_guest(struct copy *c, Mosix__GuestAssign m)
{
	const Mosix__NodeInfo *info = c->d->own_info;
	char group[CGROUP_PATH_MAX + 64], *gpus[CARDS_MAX];

	m.gpus = gpus;
	for (size_t i = 0; i < info->n_gpus; i++)
		if (c->cards >> info->gpus[i]->slot & 1)
			gpus[m.n_gpus++] = info->gpus[i]->device;
	copy_cgroup(c, group, sizeof(group));
	m.has_job = m.has_gen = m.has_log_level = m.has_protocol = true;
	m.protocol = MOSIX_PROTOCOL;
	m.log_level = (uint32_t)log_level;
	m.job = c->key.job;
	m.gen = (uint32_t)c->key.gen;
	m.cgroup = group;
	return copy_send(c, MOSIX__MSG_TYPE__MSG_GUEST_ASSIGN, &m.base);
}

static int take_guest(struct copy *c, const Mosix__JobSpec *spec, struct err *e)
{
	const uint32_t home = jobid_home(c->key.job);
	const size_t room = spec->n_same_trees + 1;
	_cleanup_free_ ProtobufCBinaryData *lists =
		calloc(2 * room + spec->n_nfs_mounts, sizeof(*lists));
	Mosix__GuestAssign trees = MOSIX__GUEST_ASSIGN__INIT;
	char tree[64] = "/", scratch[SCRATCH_PATH_MAX];
	int fd, r;

	if (!lists)
		return err_sys(e, -ENOMEM, "Cannot start a guest process");
	if (spec->scratch && spec->resident) {
		if (is_restricted_home(c->d, home))
			return err_set(e, -EACCES,
				       "The exports of %s restrict the job's home, so it gets no "
				       "scratch folder there",
				       node_title(c->d, c->d->config.self));
		r = scratch_assign(c, scratch, e);
		if (r < 0)
			return r;
		trees.scratch = scratch;
	}
	trees.restricted_trees = lists;
	trees.read_only_trees = lists + room;
	trees.own_trees = lists + 2 * room;
	list_restricted_trees(c, spec, &trees);
	list_own_trees(c, spec, &trees);
	if (home != c->d->config.self)
		snprintf(tree, sizeof(tree), CONF_MFS_MOUNT "/%u", home);
	trees.tree = tree;
	r = take_spare(c, spec, trees, &fd);
	if (r < 0)
		return err_sys(e, r, "Cannot start a guest process");
	r = copy_connect_guest(c, fd);
	if (r == 0)
		r = assign_guest(c, trees);
	return r < 0 ? err_sys(e, r, "Cannot talk to the guest process") : 0;
}

/* Of the last places, a user gets no more than remain free. */
static bool has_used_share(struct mosixd *d, uint32_t uid)
{
	const unsigned int free = COPIES_MAX - copies_count(d);
	unsigned int own = 0;

	if (!uid || free > COPIES_MAX / 8)
		return false;
	for (const struct copy *c = copies_first(d); c; c = c->hh.next)
		own += c->uid == uid;
	return own >= free;
}

static int check_limits(struct mosixd *d, uint32_t uid, struct err *e)
{
	const char *title = node_title(d, d->config.self);

	if (copies_count(d) >= COPIES_MAX)
		return err_set(e, -EAGAIN, "%s has reached its limit of %u running jobs", title,
			       COPIES_MAX);
	if (has_used_share(d, uid))
		return err_set(e, -EAGAIN, "%s keeps its last places for the jobs of other users",
			       title);
	/* usage.c may yet open a file for each copy. */
	return kernel_limits_check(title, copies_count(d), e);
}

int copy_start(struct mosixd *d, const Mosix__JobSpec *spec, uint64_t job, uint32_t gen,
	       Mosix__GuestState state, struct copy **ret, struct err *e)
{
	int r = check_limits(d, spec->uid, e);
	struct copy *c;

	if (r == 0)
		r = jobs_cgroup_prepare(copies_count(d) == 0, e);
	if (r < 0)
		return r;
	/* Home may have refused the late writes of a lost copy, after that had gone. */
	if (!has_copy_of(d, job))
		lost_writes_forget(job);
	c = copy_add(d, job, gen);
	if (!c)
		return err_sys(e, -ENOMEM, "Cannot start a guest");
	copy_set_state(c, state);
	take_description(c, spec);
	copy_usage_on_start(c, spec);
	c->in_user_cgroup = user_is_limited(d, c->uid);
	r = c->in_user_cgroup ? user_cgroup_prepare(d, c->uid, e) : 0;
	if (r == 0)
		r = take_guest(c, spec, e);
	/* The next daemon must know of its cards before the job can have them. */
	if (r == 0 && copy_write_record(c) < 0 && c->cards)
		r = err_set(e, -EAGAIN, "%s cannot record who has its GPUs; is its /run full?",
			    node_title(d, d->config.self));
	if (r < 0) {
		process_kill(&c->process);
		process_reap(&c->process);
		scratch_discard(c);
		copy_drop(c);
		return r;
	}
	copy_watch_guest(c);
	*ret = c;
	return 0;
}
