/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the guest's calls (see engine.h) into messages for the worker (ckpt/worker.proto). */
#include <errno.h>
#include <poll.h>
#include <linux/filter.h>

#include "ckpt/engine/engine_priv.h"
#include "ckpt/state/own_terminals.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/preamble.h"
#include "proto/mosix.pb-c.h"

#define GIVE_UP_MS 500

static ProtobufCBinaryData as_binary_data(const void *data, size_t len)
{
	return (ProtobufCBinaryData){.len = len, .data = (uint8_t *)(uintptr_t)data};
}

static char *as_proto_string(const char *s)
{
	return (char *)(uintptr_t)s;
}

void engine_mounts_to_message(const struct engine_mount *m, size_t n, Worker__Mount *to,
			      Worker__Mount **list)
{
	for (size_t i = 0; i < n; i++) {
		worker__mount__init(&to[i]);
		to[i].key = as_proto_string(m[i].key);
		to[i].mountpoint = as_proto_string(m[i].mountpoint);
		to[i].source = as_proto_string(m[i].source);
		to[i].has_of_home = true;
		to[i].of_home = m[i].of_home;
		to[i].has_read_only = m[i].access != ENGINE_ACCESS_AS_DUMPED;
		to[i].read_only = m[i].access == ENGINE_ACCESS_READ;
		to[i].has_no_exec = to[i].no_exec = m[i].no_exec;
		to[i].has_no_symlinks = to[i].no_symlinks = m[i].no_symlinks;
		list[i] = &to[i];
	}
}

/*
 * Returns one allocation with an array of pointers followed by the messages. The caller frees it.
 */
static Worker__Wait **waits_to_message(const struct call_waits *w, size_t *ret_count)
{
	size_t n = w->count < ENGINE_WAITS_MAX ? w->count : ENGINE_WAITS_MAX;
	Worker__Wait **list = malloc(n * (sizeof(*list) + sizeof(**list)) + 1);
	Worker__Wait *to = list ? (Worker__Wait *)(void *)(list + n) : NULL;

	for (size_t i = 0; to && i < n; i++) {
		worker__wait__init(&to[i]);
		to[i].has_tid = to[i].has_usec = true;
		to[i].tid = w->list[i].tid;
		to[i].usec = w->list[i].usec;
		list[i] = &to[i];
	}
	*ret_count = list ? n : 0;
	return list;
}

/*
 * Fills in the fields that name the job and its destination. @mounts and @list provide the storage
 * for the mounts.
 */
static void dump_to_message(const struct engine_dump *d, Worker__Dump *ret, Worker__Mount *mounts,
			    Worker__Mount **list)
{
	worker__dump__init(ret);
	engine_mounts_to_message(d->mounts, d->mount_count, mounts, list);
	ret->mounts = list;
	ret->n_mounts = d->mount_count;
	ret->has_init = ret->has_port = ret->has_token = ret->has_key = true;
	ret->has_checkpoint = ret->checkpoint = d->checkpoint;
	ret->has_parks = ret->parks = d->parks;
	ret->has_own_network = ret->own_network = d->own_network;
	ret->has_first_start_usec = d->checkpoint;
	ret->first_start_usec = d->first_start_usec;
	ret->init = d->init;
	ret->cgroup = as_proto_string(d->cgroup);
	ret->address = as_proto_string(d->address);
	ret->port = d->port;
	ret->token = as_binary_data(d->token, PREAMBLE_TOKEN);
	ret->key = as_binary_data(d->key, ENGINE_KEY_SIZE);
}

int engine_copy(struct engine *en, const struct engine_dump *d, bool memory)
{
	Worker__Mount mounts[ENGINE_MOUNTS_MAX], *list[ENGINE_MOUNTS_MAX];
	Worker__Dump m;

	if (d->mount_count > ENGINE_MOUNTS_MAX)
		return -E2BIG;
	dump_to_message(d, &m, mounts, list);
	m.has_copy = m.has_bandwidth = m.has_downtime = true;
	m.has_may_stash = m.may_stash = d->may_stash;
	m.copy = memory;
	m.has_urgent = m.urgent = d->urgent;
	m.bandwidth = d->bandwidth_mbit;
	m.downtime = d->downtime_ms;
	engine_enter(en, PHASE_COPYING);
	return engine_command(en, WORKER_COPY, &m.base, d->checkpoint ? d->store_fd : -1);
}

int engine_watch(struct engine *en, pid_t pid, int uffd, bool shared)
{
	Worker__Watch m = WORKER__WATCH__INIT;

	m.has_pid = true;
	m.pid = pid;
	m.has_shared = m.shared = shared;
	return engine_command(en, WORKER_WATCH, &m.base, uffd);
}

int engine_paused(struct engine *en, bool ok)
{
	Worker__Paused m = WORKER__PAUSED__INIT;

	m.has_ok = true;
	m.ok = ok;
	return engine_command(en, WORKER_PAUSED, &m.base, -1);
}

int engine_continue(struct engine *en)
{
	const Worker__Continue m = WORKER__CONTINUE__INIT;

	return engine_command(en, WORKER_CONTINUE, &m.base, -1);
}

static Worker__StatView stat_view_to_message(const struct stat_view *v)
{
	Worker__StatView m = WORKER__STAT_VIEW__INIT;

	m.token = v->token;
	m.home = v->home;
	m.mfs_device = v->mfs_device;
	m.aliases =
		as_binary_data((const uint8_t *)v->aliases, v->alias_count * sizeof(*v->aliases));
	return m;
}

int engine_dump(struct engine *en, const struct engine_dump *d)
{
	const struct child_reports *reports = &d->settings.reports;
	_cleanup_free_ Worker__Wait **waits = NULL;
	Worker__Mount mounts[ENGINE_MOUNTS_MAX], *list[ENGINE_MOUNTS_MAX];
	Worker__StatView view = stat_view_to_message(&d->view);
	Worker__Dump m;

	if (d->mount_count > ENGINE_MOUNTS_MAX || d->state_len > ENGINE_STATE_MAX)
		return -E2BIG;
	dump_to_message(d, &m, mounts, list);
	m.external_ttys = (char **)(uintptr_t)d->external_ttys;
	m.n_external_ttys = d->external_tty_count;
	m.has_uid = m.has_gid = true;
	m.uid = d->user.uid;
	m.gid = d->user.gid;
	m.groups = (uint32_t *)(uintptr_t)d->user.groups;
	m.n_groups = d->user.group_count;
	m.amx_holders = d->settings.amx_holders;
	m.n_amx_holders = d->settings.amx_count;
	m.has_own_settings = d->settings.count > 0;
	m.own_settings =
		as_binary_data(d->settings.list, d->settings.count * sizeof(*d->settings.list));
	m.has_child_reports = reports->count > 0;
	m.child_reports = as_binary_data(reports->list, reports->count * sizeof(*reports->list));
	m.has_renumber_files = m.renumber_files = d->renumber_files;
	m.has_keeps_numbers = m.keeps_numbers = d->keeps_numbers;
	m.stat_view = &view;
	m.has_lacks_updated_files = m.lacks_updated_files = d->lacks_updated_files;
	m.has_lacks_locks = m.lacks_locks = d->lacks_locks;
	m.has_carried = d->carried_count > 0;
	m.carried = as_binary_data(d->carried, d->carried_count * sizeof(*d->carried));
	m.has_lent = d->lent_count > 0;
	m.lent = as_binary_data(d->lent, d->lent_count * sizeof(*d->lent));
	m.has_state = true;
	m.state = as_binary_data(d->state, d->state_len);
	if (d->terminals) {
		m.terminals = d->terminals->contents;
		m.n_terminals = d->terminals->n_contents;
	}
	if (d->waits)
		m.waits = waits = waits_to_message(d->waits, &m.n_waits);
	engine_enter(en, PHASE_DUMPING);
	return engine_command(en, WORKER_DUMP, &m.base, -1);
}

int engine_decide(struct engine *en, bool commit)
{
	Worker__Decide m = WORKER__DECIDE__INIT;

	m.has_commit = true;
	m.commit = commit;
	engine_enter(en, commit ? PHASE_COMMITTING : PHASE_ABORTING);
	return engine_command(en, WORKER_DECIDE, &m.base, -1);
}

void engine_give_up(struct engine *en, const char *why)
{
	Worker__Decide m = WORKER__DECIDE__INIT;

	m.has_commit = true;
	m.text = as_proto_string(why);
	engine_enter(en, PHASE_ABORTING);
	if (engine_command(en, WORKER_DECIDE, &m.base, -1) == 0 &&
	    chan_flush(en->chan, GIVE_UP_MS) == 0)
		(void)fd_wait(en->pidfd, POLLIN, GIVE_UP_MS);
}

struct restore_message {
	Worker__Restore m;
	Worker__Mount mounts[ENGINE_MOUNTS_MAX], *list[ENGINE_MOUNTS_MAX];
};

/* Fills in the job's root, mounts and user. */
static int view_to_message(const struct engine_restore *r, struct restore_message *ret)
{
	Worker__Restore *m = &ret->m;

	if (r->mount_count > ENGINE_MOUNTS_MAX)
		return -E2BIG;
	worker__restore__init(m);
	engine_mounts_to_message(r->mounts, r->mount_count, ret->mounts, ret->list);
	m->root = as_proto_string(r->root);
	m->mounts = ret->list;
	m->n_mounts = r->mount_count;
	m->has_uid = m->has_gid = true;
	m->uid = r->user.uid;
	m->gid = r->user.gid;
	m->groups = (uint32_t *)(uintptr_t)r->user.groups;
	m->n_groups = r->user.group_count;
	m->has_max_processes = true;
	m->max_processes = r->max_processes;
	return 0;
}

int engine_recv(struct engine *en, int bulk, const uint8_t *key, const struct engine_restore *view)
{
	_cleanup_fd_ int fd = bulk;
	Worker__Recv m = WORKER__RECV__INIT;
	struct restore_message restore;

	m.has_key = key != NULL;
	m.key = as_binary_data(key, ENGINE_KEY_SIZE);
	if (key && view && view_to_message(view, &restore) == 0)
		m.view = &restore.m;
	/* A peer can make a second connection, which the worker refuses. */
	if (en->phase == PHASE_STARTED)
		engine_enter(en, PHASE_RECEIVING);
	return engine_command(en, WORKER_RECV, &m.base, fd);
}

static int send_inherit(struct engine *en, const struct engine_inherit *in)
{
	Worker__Inherit m = WORKER__INHERIT__INIT;
	int r;

	m.key = as_proto_string(in->key);
	m.has_is_lent_file = m.is_lent_file = in->is_lent_file;
	r = engine_command(en, WORKER_INHERIT, &m.base, in->fd);
	if (r == 0)
		chan_write(en->chan); /* a channel queues fewer descriptors than a socket */
	return r;
}

int engine_restore(struct engine *en, const struct engine_restore *r)
{
	struct restore_message restore;
	Worker__Restore *m = &restore.m;
	Worker__StatView view = stat_view_to_message(&r->view);
	int err = view_to_message(r, &restore);

	if (err < 0 || r->inherit_count > ENGINE_INHERIT_MAX)
		return -E2BIG;
	engine_enter(en, PHASE_RESTORING);
	en->restore = *r;
	for (size_t i = 0; err == 0 && i < r->inherit_count; i++)
		err = send_inherit(en, &r->inherit[i]);
	if (err < 0)
		return err;
	m->cgroup = as_proto_string(r->cgroup);
	m->has_move = m->move = !r->checkpoint;
	m->has_own_network = m->own_network = r->own_network;
	m->has_was_parked = m->was_parked = r->was_parked;
	m->has_at_home = m->at_home = r->at_home;
	m->has_home_ns = r->home.ns > 0;
	m->has_home_mountinfo = m->has_home_ns && !r->away_from;
	m->has_away_from = r->away_from != 0;
	m->away_from = r->away_from;
	m->home_ns = r->home.ns;
	m->home_mountinfo = r->home.mountinfo;
	m->has_keeps_cpu_clocks = m->keeps_cpu_clocks = r->keeps_cpu_clocks;
	m->has_keeps_output = m->keeps_output = r->keeps_output;
	m->has_renumber_files = m->renumber_files = r->renumber_files;
	m->stat_view = &view;
	m->has_tether = r->tether != NULL;
	m->graft = r->graft;
	m->has_needs_tether = m->needs_tether = r->needs_tether;
	m->home_sockets = r->home_sockets;
	m->n_home_sockets = r->home_socket_count;
	m->has_original_runs = m->original_runs = r->original_runs;
	m->has_placeholder = true;
	m->placeholder = r->placeholder;
	if (r->scheduling) {
		m->has_policy = m->has_priority = m->has_ioprio = m->has_taskset = true;
		m->policy = r->scheduling->policy;
		m->priority = r->scheduling->priority;
		m->ioprio = r->scheduling->ioprio;
		m->taskset = r->scheduling->taskset;
	}
	if (r->tether)
		m->tether = as_binary_data((const uint8_t *)r->tether->filter,
					   r->tether->len * sizeof(*r->tether->filter));
	return engine_command(en, WORKER_RESTORE, &m->base, -1);
}
