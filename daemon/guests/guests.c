/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the table of copies on this node, writes their records and starts guests (guests.h). Also
 * finds the copy that a process belongs to, and hands each image connection to the guest that waits
 * for its token.
 */
#include "daemon/guests/guests.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "ckpt/state/interrupted_calls.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/system/cgroup.h"
#include "common/system/child_call.h"
#include "daemon/base/cgroups.h"
#include "daemon/base/connection.h"
#include "daemon/base/journal.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/user_cgroup.h"
#include "daemon/cluster/nodes.h"
#include "daemon/guests/guest_pool.h"
#include "daemon/guests/guests_priv.h"
#include "daemon/journal.pb-c.h"

#define REPAIR_MS 5000

struct guest *guests_find(struct mosixd *d, uint64_t job, uint32_t gen)
{
	struct guest_key key = {.job = job, .gen = gen};
	struct guest *g;

	HASH_FIND(hh, d->guests->table, &key, sizeof(key), g);
	return g;
}

struct guest *guests_first(struct mosixd *d)
{
	return d->guests->table;
}

unsigned int guests_count(struct mosixd *d)
{
	return HASH_COUNT(d->guests->table);
}

unsigned int guests_count_foreign(struct mosixd *d)
{
	struct guest *g, *tmp;
	unsigned int n = 0;

	HASH_ITER (hh, d->guests->table, g, tmp)
		n += jobid_home(g->key.job) != d->config.self &&
		     g->state != MOSIX__GUEST_STATE__GUEST_ENDED;
	return n;
}

const char *guest_title(const struct guest *g)
{
	static char text[JOBID_TEXT_MAX + 16];

	snprintf(text, sizeof(text), "%s.%u", jobid_str(g->key.job).s, (uint32_t)g->key.gen);
	return text;
}

void guest_cgroup(const struct guest *g, char *ret, size_t size)
{
	if (g->in_user_cgroup)
		snprintf(ret, size, "%s/jobs/" JOB_USER_GROUP "%u/%s", g->d->cgroup, g->uid,
			 guest_title(g));
	else
		snprintf(ret, size, "%s/jobs/%s", g->d->cgroup, guest_title(g));
}

static int repair_calls(void *cgroup)
{
	struct call_waits none = {0};

	FAIL_POINT("daemon/guest/thaw");
	return calls_repair(cgroup, &none);
}

/* A child traces the job's threads: as their tracer, the daemon would get their zombies. */
int guest_thaw(const struct guest *g)
{
	char group[CGROUP_PATH_MAX + 64];
	int r = 0, thawed;

	guest_cgroup(g, group, sizeof(group));
	if (cgroup_is_freeze_requested(group))
		r = child_call("mosix-thaw", repair_calls, group, REPAIR_MS);
	thawed = cgroup_thaw(group);
	if (thawed == 0 && r < 0)
		log_warn("Copy %s continues, but its system calls may fail with EINTR: %s",
			 guest_title(g), strerror(-r));
	return thawed;
}

static void guest_on_died(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct guest *g = w->data;

	ev_io_stop(loop, w);
	process_reap(&g->process);
	process_close(&g->process);
	g->process_ended = true;
	/* The connection may still hold its last messages. If so, wait for end of file. */
	if (!g->conn)
		guest_gone(g);
}

void guest_watch(struct guest *g)
{
	if (g->process.pidfd < 0)
		return;
	ev_io_stop(g->d->loop, &g->died);
	ev_io_set(&g->died, g->process.pidfd, EV_READ);
	ev_io_start(g->d->loop, &g->died);
}

struct guest *guest_add(struct mosixd *d, uint64_t job, uint32_t gen)
{
	struct guest *g = calloc(1, sizeof(*g));

	if (!g)
		return NULL;
	g->d = d;
	g->key.job = job;
	g->key.gen = gen;
	g->process.pidfd = -1;
	ev_io_init(&g->died, guest_on_died, -1, EV_READ);
	g->died.data = g;
	ev_timer_init(&g->timer, guest_on_timer, 0.0, 0.0);
	g->timer.data = g;
	HASH_ADD(hh, d->guests->table, key, sizeof(g->key), g);
	PUBLISH(d, guest_added, d);
	return g;
}

struct guest *guest_free(struct guest *g)
{
	struct mosixd *d = g->d;

	if (journal_remove(JOURNAL_GUESTS, guest_title(g)) < 0)
		log_warn("Cannot remove the record of copy %s", guest_title(g));
	guest_drop(g);
	guests_check_all_known(d);
	return NULL;
}

/* A new copy needs its user's cgroup before it has made its own there. */
static bool is_user_cgroup_needed(const struct mosixd *d, uint32_t uid)
{
	for (const struct guest *g = d->guests->table; g; g = g->hh.next)
		if (g->in_user_cgroup && g->uid == uid)
			return true;
	return false;
}

void guest_drop(struct guest *g)
{
	HASH_DEL(g->d->guests->table, g);
	PUBLISH(g->d, guest_removed, g);
	ev_io_stop(g->d->loop, &g->died);
	ev_timer_stop(g->d->loop, &g->timer);
	process_close(&g->process);
	conn_free(g->conn);
	msg_free(g->exit_report);
	guest_usage_free(g);
	guest_settings_done(&g->settings);
	if (g->in_user_cgroup && !is_user_cgroup_needed(g->d, g->uid))
		user_cgroup_remove_if_empty(g->d, g->uid);
	free(g);
}

void guest_write_record(const struct guest *g)
{
	Mosix__GuestRecord m = MOSIX__GUEST_RECORD__INIT;
	int r;

	m.has_job = m.has_gen = m.has_pid = m.has_pid_start = m.has_uid = m.has_started = true;
	m.job = g->key.job;
	m.gen = (uint32_t)g->key.gen;
	m.pid = g->process.pid;
	m.pid_start = g->process.start;
	m.uid = g->uid;
	m.started = g->start_time;
	m.has_detached = m.has_other = true;
	m.detached = g->detached;
	m.other = g->move_peer;
	m.name = (char *)g->name;
	m.command = (char *)g->command;
	r = journal_write(JOURNAL_GUESTS, guest_title(g), &m.base);
	/*
	 * Not fatal: a guest identifies its copy when it reconnects. Only the description is lost.
	 */
	if (r < 0)
		log_warn("Cannot write the record of copy %s: %s", guest_title(g), strerror(-r));
}

int guest_send(struct guest *g, uint16_t type, const ProtobufCMessage *m)
{
	return conn_send(g->conn, type, m, -1);
}

int guest_send_ref(struct guest *g, uint16_t type)
{
	Mosix__GuestRef m = MOSIX__GUEST_REF__INIT;

	m.has_job = m.has_gen = true;
	m.job = g->key.job;
	m.gen = (uint32_t)g->key.gen;
	return guest_send(g, type, &m.base);
}

void spec_command(const Mosix__JobSpec *spec, char *ret, size_t size)
{
	size_t used = 0;

	ret[0] = '\0';
	for (size_t i = 0; i < spec->n_argv && used + 1 < size; i++) {
		int n = snprintf(ret + used, size - used, "%s%.*s", i ? " " : "",
				 (int)(spec->argv[i].len < size ? spec->argv[i].len : size),
				 (const char *)spec->argv[i].data);

		if (n < 0)
			break;
		used += (size_t)n;
	}
}

static void copy_description(struct guest *g, const Mosix__JobSpec *spec)
{
	g->uid = spec->uid;
	g->detached = spec->detach;
	g->start_time = (uint64_t)time(NULL);
	snprintf(g->name, sizeof(g->name), "%s", spec->name ? spec->name : "");
	spec_command(spec, g->command, sizeof(g->command));
}

static bool is_restricted_home(const struct mosixd *d, uint32_t home)
{
	return home != d->config.self && exports_restrict_tree(&d->config.exports, home, "/");
}

static int check_exports_apply(const struct mosixd *d, uint32_t home, struct err *e)
{
	if (!d->unaware_helper || !is_restricted_home(d, home))
		return 0;
	return err_set(e, -EBUSY,
		       "The exports of node %u restrict the job's home, but its %s is too old to "
		       "apply them to jobs, or is still starting; 'mosixctl check' shows what "
		       "delays its replacement",
		       d->config.self, d->unaware_helper);
}

/*
 * Lists the trees that the job's home may not use freely here, among "/" and the job's same_trees.
 * The lists of @m must have room for them, and borrow from @spec.
 */
static void list_restricted_trees(const struct guest *g, const Mosix__JobSpec *spec,
				  Mosix__GuestAssign *m)
{
	const struct exports *exports = &g->d->config.exports;
	const uint32_t home = jobid_home(g->key.job);
	static uint8_t root[] = "/";

	if (!is_restricted_home(g->d, home))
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

static int guest_assign(struct guest *g, const Mosix__JobSpec *spec)
{
	uint32_t home = jobid_home(g->key.job);
	char group[CGROUP_PATH_MAX + 64], tree[64] = "/";
	Mosix__GuestAssign m = MOSIX__GUEST_ASSIGN__INIT;
	const size_t room = spec->n_same_trees + 1;
	_cleanup_free_ ProtobufCBinaryData *trees = calloc(2 * room, sizeof(*trees));

	if (!trees)
		return -ENOMEM;
	m.restricted_trees = trees;
	m.read_only_trees = trees + room;
	list_restricted_trees(g, spec, &m);
	guest_cgroup(g, group, sizeof(group));
	if (home != g->d->config.self)
		snprintf(tree, sizeof(tree), CONF_MFS_MOUNT "/%u", home);
	m.has_job = m.has_gen = true;
	m.job = g->key.job;
	m.gen = (uint32_t)g->key.gen;
	m.cgroup = group;
	m.tree = tree;
	return guest_send(g, MOSIX__MSG_TYPE__MSG_GUEST_ASSIGN, &m.base);
}

static int guest_spawn(struct guest *g, const Mosix__JobSpec *spec, struct err *e)
{
	int fd, r;

	r = guest_pool_take(g->d, &g->process, &fd);
	if (r < 0)
		return err_sys(e, r, "Cannot start a guest process");
	r = guest_connect(g, fd);
	if (r == 0)
		r = guest_assign(g, spec);
	return r < 0 ? err_sys(e, r, "Cannot talk to the guest process") : 0;
}

int guest_start(struct mosixd *d, const Mosix__JobSpec *spec, uint64_t job, uint32_t gen,
		Mosix__GuestState state, struct guest **ret, struct err *e)
{
	int r = check_exports_apply(d, jobid_home(job), e);
	struct guest *g;

	if (r < 0)
		return r;
	g = guest_add(d, job, gen);
	if (!g)
		return err_sys(e, -ENOMEM, "Cannot start a guest");
	g->state = state;
	g->state_known = true;
	copy_description(g, spec);
	g->in_user_cgroup = user_is_limited(d, g->uid);
	r = g->in_user_cgroup ? user_cgroup_prepare(d, g->uid, e) : 0;
	if (r == 0)
		r = guest_spawn(g, spec, e);
	if (r < 0) {
		process_kill(&g->process);
		process_reap(&g->process);
		guest_drop(g);
		return r;
	}
	guest_write_record(g);
	guest_watch(g);
	*ret = g;
	return 0;
}

/* Compares in constant time, which does not show how much of a guessed token is right. */
static bool is_same_token(const uint8_t a[PREAMBLE_TOKEN], const uint8_t b[PREAMBLE_TOKEN])
{
	volatile uint8_t difference = 0;

	for (size_t i = 0; i < PREAMBLE_TOKEN; i++)
		difference |= a[i] ^ b[i];
	return !difference;
}

void guests_take_bulk(struct mosixd *d, const uint8_t token[PREAMBLE_TOKEN], int fd)
{
	_cleanup_fd_ int owned = fd;
	struct guest *g, *tmp;
	Mosix__MoveRef m = MOSIX__MOVE_REF__INIT;

	HASH_ITER (hh, d->guests->table, g, tmp) {
		if (!g->has_token || !is_same_token(g->token, token))
			continue;
		/* A token is valid for one connection only. */
		g->has_token = false;
		m.has_move = m.has_job = m.has_gen = true;
		m.move = g->move_number;
		m.job = g->key.job;
		m.gen = (uint32_t)g->key.gen;
		conn_send(g->conn, MOSIX__MSG_TYPE__MSG_MOVE_BULK, &m.base, owned);
		return;
	}
	log_debug("Closed an image connection with an unknown token");
}

struct guest *guests_find_pid(struct mosixd *d, pid_t pid)
{
	char path[CGROUP_PATH_MAX];
	struct guest *g, *tmp;
	size_t len = strlen(d->cgroup_name);
	uint64_t job;
	uint32_t gen;

	HASH_ITER (hh, d->guests->table, g, tmp)
		if (g->process.pid == pid && !g->process_ended)
			return g;
	if (cgroup_name_of(pid, path, sizeof(path)) < 0 ||
	    strncmp(path, d->cgroup_name, len) != 0 ||
	    strncmp(path + len, "/jobs/", strlen("/jobs/")) != 0 ||
	    !jobid_from_group(path + len + strlen("/jobs/"), &job, &gen))
		return NULL;
	return guests_find(d, job, gen);
}
