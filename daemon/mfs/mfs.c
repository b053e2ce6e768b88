/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Supervises mosix-mfsd and mosix-mfs (mfs.h). Each has a slot. The daemon starts the process if it
 * is missing, adopts it if it dials mfs.sock after a restart of the daemon, and restarts it with
 * exponential back-off when it exits. It also sends both processes their configuration, keeps their
 * usage reports, hands mosix-mfsd the connections of other nodes, and replaces a mosix-mfs that
 * hangs. upgrade.c replaces a process that runs old code.
 */
#include "daemon/mfs/mfs.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/mfs/kernel_fixes.h"
#include "common/net/channel.h"
#include "common/net/message.h"
#include "common/system/wait_status.h"
#include "daemon/base/connection.h"
#include "daemon/base/instance.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/process.h"
#include "daemon/base/second_tick.h"
#include "daemon/base/spawn.h"
#include "daemon/cluster/node_addresses.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/usage.h"
#include "daemon/mfs/barrier.h"
#include "daemon/mfs/hang_detector.h"
#include "daemon/mfs/mount_state.h"
#include "daemon/mfs/sealed_trees.h"
#include "daemon/mfs/stuck_client.h"
#include "daemon/mfs/upgrade.h"
#include "proto/messages.h"

/* Time for a process of an earlier daemon to dial mfs.sock. */
#define ADOPT_SECONDS 2.0
#define BACKOFF_MIN 0.2
#define BACKOFF_MAX (TEST_NUMBER("mfs/backoff-ms", 5000) / 1000.0)
/* A process that has run this long resets the back-off. */
#define GOOD_USEC 10000000
/* After this many early exits in a row, assume that the client cannot resume the mount. */
#define EARLY_EXITS_MAX 8
#define QUEUE_MAX (8u << 20)
#define LEAVE_MS 500

enum { SERVER, CLIENT, SLOTS };

struct mfs_slot {
	struct mosixd *d;
	const char *title;
	const char *argv[4];
	struct conn *conn;
	struct process process;
	struct ev_io died;
	struct ev_timer timer; /* expires at the next start */
	double backoff;
	int64_t started_usec;
	struct mfs_mount_state *mount; /* descriptors that outlive the process, or NULL */
	unsigned int early_exits;      /* early exits in a row */
	struct hang_detector detector;
	struct mfs_upgrade *upgrade;
};

struct mfs {
	struct local_socket *socket;
	struct mfs_slot slots[SLOTS];
	struct mfs_mount_state mount;
	struct ev_periodic tick;
	bool node_leaves; /* the node is about to leave */
	/* The last reports of client and server, or NULL. */
	Mosix__MfsUsage *client_usage;
	Mosix__MfsServerStats *server_stats;
	uint64_t fetched;
};

/* ------------------------------------------------------------------ configuration */

/* @rows and @list must each have room for EXPORTS_MAX entries. */
static void fill_exports(Mosix__MfsConfig *m, const struct exports *exports, Mosix__MfsExport *rows,
			 Mosix__MfsExport **list)
{
	for (size_t i = 0; i < exports->count; i++) {
		struct export *x = &exports->list[i];

		list[i] = &rows[i];
		mosix__mfs_export__init(&rows[i]);
		rows[i].path = x->path;
		rows[i].nodes = x->nodes;
		rows[i].n_nodes = x->node_words;
		rows[i].has_access = true;
		rows[i].access = x->access;
	}
	m->n_exports = exports->count;
	m->exports = list;
}

static void send_config(struct mfs_slot *s, bool upgrade)
{
	_cleanup_free_ Mosix__MfsNode **list = NULL;
	Mosix__MfsExport exports[EXPORTS_MAX], *export_list[EXPORTS_MAX];
	Mosix__MfsConfig m = MOSIX__MFS_CONFIG__INIT;

	if (!s->conn)
		return;
	m.nodes = list = node_addresses_list(s->d, &m.n_nodes);
	if (!list) {
		conn_fail(s->conn, -ENOMEM);
		return;
	}
	m.has_key = true;
	m.key.data = s->d->config.mfs_key;
	m.key.len = sizeof(s->d->config.mfs_key);
	m.has_grace = m.has_ends = m.has_journal = true;
	m.journal = instance_journal_id();
	m.has_sealed_trees = m.sealed_trees = s->d->config.conf.sealed_trees;
	m.grace = s->d->config.conf.grace;
	m.ends = s->d->mfs->node_leaves;
	m.has_upgrade = m.upgrade = upgrade;
	fill_exports(&m, &s->d->config.exports, exports, export_list);
	conn_send(s->conn, MOSIX__MSG_TYPE__MSG_MFS_CONFIG, &m.base, -1);
}

static void ask_for_upgrade(void *slot)
{
	send_config(slot, true);
}

/* ------------------------------------------------------------------ slots */

static void slot_schedule_restart(struct mfs_slot *s)
{
	if (s->started_usec && clock_usec() - s->started_usec > GOOD_USEC)
		s->backoff = BACKOFF_MIN;
	timer_restart(s->d->loop, &s->timer, s->backoff, 0.0);
	s->backoff *= 2;
	if (s->backoff > BACKOFF_MAX)
		s->backoff = BACKOFF_MAX;
}

/* Drops the mount after too many early exits: errors on open files beat a mount that hangs. */
static void slot_count_early_exit(struct mfs_slot *s)
{
	if (clock_usec() - s->started_usec > GOOD_USEC) {
		s->early_exits = 0;
	} else if (++s->early_exits == EARLY_EXITS_MAX) {
		log_err("%s cannot resume its mount; creating a new mount; jobs of other nodes "
			"that run here have lost their files",
			s->title);
		mfs_mount_state_drop(s->mount);
		s->early_exits = 0;
	}
}

/* Schedules the slot's next process. The old one was reaped with @status, or handed over. */
static void slot_replace(struct mfs_slot *s, int status)
{
	ev_io_stop(s->d->loop, &s->died);
	log_warn("%s (process %d) %s; restarting it", s->title, (int)s->process.pid,
		 wait_status_text(status).s);
	process_close(&s->process);
	s->conn = conn_free(s->conn);
	if (s == &s->d->mfs->slots[SERVER])
		mfs_barrier_complete_all(s->d);
	if (s->mount)
		slot_count_early_exit(s);
	slot_schedule_restart(s);
}

static void slot_on_died(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct mfs_slot *s = w->data;

	slot_replace(s, process_reap(&s->process));
}

static void supervise_client(struct ev_loop *loop, struct ev_periodic *w, int revents)
{
	struct mosixd *d = w->data;
	struct mfs_slot *s = &d->mfs->slots[CLIENT];

	if (stuck_client_take(loop, &s->process))
		slot_replace(s, -ECHILD);
	else
		hang_detector_check(&s->detector, s->mount, &s->process);
}

/* Takes @m. */
static void slot_on_usage(struct mfs_slot *s, Mosix__MfsUsage *m)
{
	copies_on_mfs_report(s->d, m);
	hang_detector_on_usage(&s->detector, m);
	if (m->has_fetched)
		s->d->mfs->fetched = m->fetched;
	msg_free(s->d->mfs->client_usage);
	s->d->mfs->client_usage = m;
}

/* Returns NULL unless @f is a valid message of a file-system process in @phase. */
static void *unpack_frame(const struct chan_frame *f, enum phase phase)
{
	if (message_check(CONN_FROM_MFS, phase, f->type, f->len) < 0)
		return NULL;
	return msg_unpack(message_info(f->type)->descriptor, f->body, f->len);
}

static void slot_on_hello(struct mfs_slot *s, const Mosix__MfsHello *m)
{
	s->detector.is_armed = true;
	mfs_upgrade_on_hello(s->upgrade, m);
}

static int slot_on_frame(struct conn *c, struct chan_frame *f)
{
	/* A process sends a hello on its original connection too. */
	const bool is_hello = f->type == MOSIX__MSG_TYPE__MSG_MFS_HELLO;
	_cleanup_(msg_freep) void *m = unpack_frame(f, is_hello ? PHASE_START : PHASE_OPEN);
	struct mfs_slot *s = c->owner;

	if (!m)
		return -EPROTO;
	switch (f->type) {
	case MOSIX__MSG_TYPE__MSG_MFS_HELLO:
		slot_on_hello(s, m);
		return 0;
	case MOSIX__MSG_TYPE__MSG_MFS_USAGE:
		slot_on_usage(s, steal_ptr(m));
		return 0;
	case MOSIX__MSG_TYPE__MSG_MFS_BARRIER_ACK:
		if (s == &s->d->mfs->slots[SERVER])
			sealed_trees_take_survey(s->d, ((Mosix__MfsBarrier *)m)->survey);
		mfs_barrier_on_reply(s->d, m);
		return 0;
	case MOSIX__MSG_TYPE__MSG_MFS_SERVER_STATS:
		msg_free(s->d->mfs->server_stats);
		s->d->mfs->server_stats = steal_ptr(m);
		sealed_trees_take_survey(s->d, s->d->mfs->server_stats->survey);
		return 0;
	default:
		return -EPROTO;
	}
}

static void slot_on_closed(struct conn *c, int error)
{
	struct mfs_slot *s = c->owner;

	/* If the process is still alive, it will dial mfs.sock. */
	s->conn = conn_free(c);
	if (s == &s->d->mfs->slots[SERVER])
		mfs_barrier_complete_all(s->d);
}

static const struct conn_ops slot_ops = {
	.frame = slot_on_frame,
	.closed = slot_on_closed,
};

static void slot_watch(struct mfs_slot *s)
{
	ev_io_stop(s->d->loop, &s->died);
	reader_start(s->d->loop, &s->died, slot_on_died, s, s->process.pidfd);
	hang_detector_reset(&s->detector);
}

static int slot_spawn(struct mfs_slot *s)
{
	struct spawn sp = {.argv = s->argv};
	int fd;

	if (s->mount) {
		const int r = mfs_mount_state_prepare(s->mount);

		if (r < 0)
			return r;
		sp.extra_fds = s->mount->fds;
		sp.extra_fd_count = MOUNT_FD_COUNT;
	}
	fd = spawn_connected(s->d, &s->process, sp);
	if (fd < 0)
		return fd;
	slot_watch(s);
	return local_conn_new(&s->conn, s->d, fd, QUEUE_MAX, &slot_ops, s);
}

static void slot_on_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct mfs_slot *s = w->data;
	int r;

	if (s->process.pidfd >= 0)
		return;
	s->started_usec = clock_usec();
	r = slot_spawn(s);
	if (r < 0) {
		log_err("Cannot start %s: %s", s->title, strerror(-r));
		slot_schedule_restart(s);
		return;
	}
	log_info("%s is started (process %d)", s->title, (int)s->process.pid);
	send_config(s, false);
}

/* ------------------------------------------------------------------ mfs.sock */

static int slot_adopt(struct mosixd *d, struct conn *c, const Mosix__MfsHello *m)
{
	struct mfs_slot *s = &d->mfs->slots[m->server ? SERVER : CLIENT];
	struct process p = {.pidfd = -1};
	int r;

	r = process_open_peer(&p, chan_fd(c->chan));
	if (r < 0)
		return r;
	if (s->process.pidfd >= 0 && s->process.pid != p.pid) {
		/* Keep ours, which is newer. Two of a kind would conflict. */
		log_warn("Killing a second %s (process %d)", s->title, (int)p.pid);
		process_kill(&p);
		process_close(&p);
		return -EEXIST;
	}
	process_close(&s->process);
	s->process = p;
	if (s->mount) {
		r = mfs_mount_state_adopt(s->mount, &p);
		if (r < 0)
			log_warn("Cannot copy the descriptors of %s; its mount will not survive a "
				 "crash: %s",
				 s->title, strerror(-r));
	}
	slot_watch(s);
	ev_timer_stop(d->loop, &s->timer);
	s->started_usec = clock_usec();
	conn_free(s->conn);
	s->conn = c;
	c->ops = &slot_ops;
	c->owner = s;
	log_info("%s is back (process %d)", s->title, (int)p.pid);
	send_config(s, false);
	slot_on_hello(s, m);
	return 0;
}

static int stranger_on_frame(struct conn *c, struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__MfsHello *m = unpack_frame(f, PHASE_START);

	return m ? slot_adopt(c->owner, c, m) : -EPROTO;
}

static void stranger_on_closed(struct conn *c, int error)
{
	conn_free(c);
}

static const struct conn_ops stranger_ops = {
	.frame = stranger_on_frame,
	.closed = stranger_on_closed,
};

static void stranger_accept(struct mosixd *d, int fd)
{
	struct conn *c;

	/* Only root can use the socket, so the peer is one of our own processes. */
	(void)local_conn_new(&c, d, fd, QUEUE_MAX, &stranger_ops, d);
}

/* ------------------------------------------------------------------ interface */

struct conn *mfs_server_conn(struct mosixd *d)
{
	return d->mfs ? d->mfs->slots[SERVER].conn : NULL;
}

struct conn *mfs_client_conn(struct mosixd *d)
{
	return d->mfs ? d->mfs->slots[CLIENT].conn : NULL;
}

void mfs_take_connection(struct mosixd *d, int fd)
{
	struct mfs_slot *s = &d->mfs->slots[SERVER];
	Mosix__MfsConfig none = MOSIX__MFS_CONFIG__INIT;

	/* The body of this message is empty. */
	(void)conn_send(s->conn, MOSIX__MSG_TYPE__MSG_MFS_ACCEPT, &none.base, fd);
	fd_close(fd);
}

void mfs_fill_reply(struct mosixd *d, Mosix__Reply *ret)
{
	const struct mfs *m = d->mfs;

	if (m->client_usage && m->slots[CLIENT].conn) {
		ret->n_mfs_servers = m->client_usage->n_servers;
		ret->mfs_servers = m->client_usage->servers;
		ret->has_mfs_fetched = true;
		ret->mfs_fetched = m->fetched;
	}
	if (m->server_stats && m->slots[SERVER].conn) {
		ret->n_mfs_clients = m->server_stats->n_clients;
		ret->mfs_clients = m->server_stats->clients;
	}
}

const Mosix__MfsServerStats *mfs_served(const struct mosixd *d)
{
	return d->mfs->server_stats;
}

static void mark_kernel_fixes(const struct mosixd *d)
{
	if (!d->config.conf.kernel_fixes)
		(void)unlink(KERNEL_FIXES_MARK);
	else if (mknod(KERNEL_FIXES_MARK, S_IFREG | 0644, 0) < 0 && errno != EEXIST)
		log_warn("Cannot create %s, so kernel_fixes has no effect: %s", KERNEL_FIXES_MARK,
			 strerror(errno));
}

void mfs_reload(struct mosixd *d)
{
	mark_kernel_fixes(d);
	for (size_t i = 0; i < SLOTS; i++)
		send_config(&d->mfs->slots[i], false);
}

void mfs_leave(struct mosixd *d)
{
	struct mfs_slot *s = &d->mfs->slots[SERVER];

	d->mfs->node_leaves = true;
	send_config(s, false);
	/* Flush now: the daemon may exit before the loop runs again. */
	if (s->conn)
		(void)chan_flush(s->conn->chan, LEAVE_MS);
}

static void slot_init(struct mosixd *d, int which, const char *title, const char *path,
		      const char *option, const char *arg)
{
	struct mfs_slot *s = &d->mfs->slots[which];
	const struct mfs_supervised supervised = {
		.name = title,
		.program = path,
		.child = which == CLIENT ? "mosix-mfs-inotify" : NULL,
		.process = &s->process,
		.ask = ask_for_upgrade,
		.slot = s,
	};
	struct stat st;

	s->d = d;
	s->upgrade = mfs_upgrade_new(d, &supervised);
	s->title = title;
	s->argv[0] = path;
	s->argv[1] = option;
	s->argv[2] = arg;
	s->process.pidfd = -1;
	s->backoff = BACKOFF_MIN;
	timer_init(&s->timer, slot_on_timer, s);
	if (stat(path, &st) < 0) {
		log_warn("%s is not installed: /mfs will not work, and jobs cannot run away from "
			 "home",
			 path);
		return;
	}
	timer_restart(s->d->loop, &s->timer, d->was_running ? ADOPT_SECONDS : 0.0, 0.0);
}

int mfs_new(struct mosixd *d, struct err *e)
{
	d->mfs = calloc(1, sizeof(*d->mfs));
	if (!d->mfs)
		return err_sys(e, -ENOMEM, "Cannot supervise the file-system processes");
	/* Do not even stat() the directory: the file system mounted there may hang. */
	if (mkdir(CONF_MFS_MOUNT, 0755) < 0 && errno != EEXIST)
		return err_sys(e, -errno, "Cannot make %s", CONF_MFS_MOUNT);
	mark_kernel_fixes(d);
	mfs_mount_state_init(&d->mfs->mount);
	d->mfs->slots[CLIENT].mount = &d->mfs->mount;
	slot_init(d, SERVER, "mosix-mfsd", LIBEXECDIR "/mosix-mfsd", NULL, NULL);
	slot_init(d, CLIENT, "mosix-mfs", LIBEXECDIR "/mosix-mfs", "--kept", CONF_MFS_MOUNT);
	if (!d->mfs->slots[SERVER].upgrade || !d->mfs->slots[CLIENT].upgrade)
		return err_sys(e, -ENOMEM, "Cannot supervise the file-system processes");
	second_tick_start(d->loop, &d->mfs->tick, supervise_client, d);
	return local_socket_new(&d->mfs->socket, d, CONF_MFS_SOCK, 0600, stranger_accept, e);
}

void mfs_free(struct mosixd *d)
{
	if (!d->mfs)
		return;
	ev_periodic_stop(d->loop, &d->mfs->tick);
	local_socket_free(d->mfs->socket);
	mfs_barrier_free_all(d);
	for (size_t i = 0; i < SLOTS; i++) {
		struct mfs_slot *s = &d->mfs->slots[i];

		ev_io_stop(d->loop, &s->died);
		ev_timer_stop(d->loop, &s->timer);
		mfs_upgrade_free(s->upgrade);
		conn_free(s->conn);
		process_close(&s->process);
	}
	mfs_mount_state_done(&d->mfs->mount);
	msg_free(d->mfs->client_usage);
	msg_free(d->mfs->server_stats);
	sealed_trees_take_survey(d, NULL);
	free(d->mfs);
	d->mfs = NULL;
}
