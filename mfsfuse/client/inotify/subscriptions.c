/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the table of watched inodes, and starts and talks to mosix-mfs-inotify. See
 * subscriptions.h.
 */
#include "mfsfuse/client/inotify/subscriptions.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "common/system/child.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/lock_notices.h"
#include "mfsfuse/client/inotify/replay.h"
#include "mfsfuse/wire/start_thread.h"

#define PROGRAM "mosix-mfs-inotify"
#define RESTART_SECONDS 5
#define UNSEEN_SECONDS 5 /* for which a new watch may have existed before a scan found it */

enum row_state {
	ROW_NEW,      /* in new_rows: the server must be asked */
	ROW_PENDING,  /* the request is in flight */
	ROW_ANSWERED, /* subscribed, or failed for good */
	ROW_REFUSED,  /* the user may not read it: counted in inode->denied_watchers */
};

/* An inode that a user's programs watch. */
struct row {
	struct row_key {
		uint64_t inode;
		uint32_t uid, pad;
	} key;
	struct watcher w;
	struct inode *inode; /* a counted reference */
	enum row_state state;
	uint64_t disconnected_ms; /* when the connection broke; 0 for a new watch */
	struct row *prev, *next;
	UT_hash_handle hh;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects all state of this file */
static struct row *rows, *new_rows;
static int sock = -1; /* to mosix-mfs-inotify */
static const char *mountpoint;

/* The first event of a rename, kept until the second arrives. */
static struct {
	struct peer *peer;
	uint64_t number;
	struct change c;
} pending_rename;

static struct row *find_row(uint64_t inode, uint32_t uid)
{
	const struct row_key key = {.inode = inode, .uid = uid};
	struct row *r;

	HASH_FIND(hh, rows, &key, sizeof(key), r);
	return r;
}

static void set_state(struct row *r, enum row_state state)
{
	if (r->state == ROW_NEW)
		DL_DELETE(new_rows, r);
	if (r->state == ROW_REFUSED)
		r->inode->denied_watchers--;
	r->state = state;
	if (state == ROW_NEW)
		DL_APPEND(new_rows, r);
	if (state == ROW_REFUSED)
		r->inode->denied_watchers++;
}

/* ------------------------------------------------------------------ asking servers */

static enum row_state state_after(int err)
{
	if (err == EACCES || err == EPERM)
		return ROW_REFUSED;
	/* Other errors are final: the file system reports no events, or the file is gone. */
	return err == EHOSTUNREACH ? ROW_NEW : ROW_ANSWERED;
}

static void done_subscribe(struct call *c, struct result *r)
{
	const enum row_state state = state_after(r->err);
	uint64_t job = 0;
	struct row *row;

	pthread_mutex_lock(&lock);
	row = find_row(c->inode->id, c->h.uid);
	if (row && row->state == ROW_PENDING) {
		set_state(row, state);
		job = row->w.job;
	}
	pthread_mutex_unlock(&lock);
	if (job && state == ROW_ANSWERED && r->err && r->err != ESTALE && r->err != ENOENT)
		lock_notices_deaf_watch(job, c->inode, r->err);
}

/*
 * Subscribes to the inode's events at the server, or unsubscribes if @w->mask is 0.
 * @disconnected_ms is 0 for a new watch.
 */
static void subscribe(struct inode *i, const struct watcher *w, uint64_t disconnected_ms)
{
	struct call *c = call_new(NULL, MFS_OP_EVENTS, i, 0);

	if (!c)
		return;
	c->h.uid = w->uid;
	c->h.gid = w->gid;
	c->h.a = w->mask;
	/* A connection loses events for a while before it counts as broken. */
	c->h.b = disconnected_ms
			 ? ((uint64_t)clock_ms() - disconnected_ms + PEER_SILENCE_MS) / 1000 + 2
			 : UNSEEN_SECONDS;
	c->h.c = !disconnected_ms;
	call_send(c, done_subscribe);
}

/* Copies the next new row and takes a reference to its inode. Returns false if there is none. */
static bool next_new_row(struct row *ret)
{
	struct row *r;

	LOCK_SCOPE(&lock);
	r = new_rows;
	if (r) {
		set_state(r, ROW_PENDING);
		*ret = *r;
		inode_ref(r->inode);
	}
	return r;
}

/*
 * Subscribes for all new rows. Sends without the lock, because a call may end at once. A row whose
 * call fails waits for the next round.
 */
static void subscribe_new_rows(void)
{
	const struct row *each;
	unsigned int count;
	struct row r;

	pthread_mutex_lock(&lock);
	DL_COUNT(new_rows, each, count);
	pthread_mutex_unlock(&lock);
	while (count-- && next_new_row(&r)) {
		subscribe(r.inode, &r.w, r.disconnected_ms);
		inode_put(r.inode);
	}
}

/* ------------------------------------------------------------------ reports of watches */

static struct row *row_new(const struct watcher *w, struct inode *i)
{
	const struct row_key key = {.inode = w->inode, .uid = w->uid};
	struct row *r;

	HASH_ADD_NEW(rows, key, key, r);
	if (!r)
		return NULL;
	inode_ref(i);
	r->inode = i;
	i->watchers++;
	i->peer->inotify_watches++;
	r->state = ROW_ANSWERED;
	return r;
}

static void add_row(const struct watcher *w, struct inode *i)
{
	struct row *r;

	LOCK_SCOPE(&lock);
	r = find_row(w->inode, w->uid);
	if (!r)
		r = row_new(w, i);
	if (!r)
		return;
	if (r->state == ROW_ANSWERED)
		r->disconnected_ms = 0;
	r->w = *w;
	set_state(r, ROW_NEW);
}

static void drop_row(uint64_t inode, uint32_t uid)
{
	const struct watcher none = {.uid = uid};
	struct inode *i = NULL;
	struct row *r;

	pthread_mutex_lock(&lock);
	r = find_row(inode, uid);
	if (r) {
		set_state(r, ROW_ANSWERED);
		HASH_DEL(rows, r);
		i = r->inode;
		i->watchers--;
		i->peer->inotify_watches--;
		free(r);
	}
	pthread_mutex_unlock(&lock);
	if (i && !i->watchers)
		subscribe(i, &none, 0);
	inode_put(i);
}

static void take_watcher(const struct watcher *w)
{
	_cleanup_inode_ struct inode *i = NULL;

	if (!w->inode) {
		subscribe_new_rows();
	} else if (!w->mask) {
		drop_row(w->inode, w->uid);
	} else {
		i = inode_get(w->inode);
		if (i && i->peer)
			add_row(w, i);
	}
}

/* ------------------------------------------------------------------ events from servers */

void subscriptions_renew(struct peer *p)
{
	struct row *r, *next;

	LOCK_SCOPE(&lock);
	HASH_ITER (hh, rows, r, next) {
		if (r->inode->peer != p || (r->state != ROW_PENDING && r->state != ROW_ANSWERED))
			continue;
		set_state(r, ROW_NEW);
		r->disconnected_ms = p->down_since;
	}
}

/* Joins the two events of a rename. Returns true if @c is complete. */
static bool join_halves(struct peer *p, uint64_t number, struct change *c)
{
	if (!number)
		return true;
	if (c->mask & IN_MOVED_FROM) {
		pending_rename.peer = p;
		pending_rename.number = number;
		pending_rename.c = *c;
		return false;
	}
	if (pending_rename.peer != p || pending_rename.number != number)
		return true;
	pending_rename.c.new_inode = c->inode;
	memcpy(pending_rename.c.new_name, c->name, sizeof(pending_rename.c.new_name));
	*c = pending_rename.c;
	return true;
}

int subscriptions_take_event(struct peer *p, const struct mfs_hdr *h, const uint8_t *body)
{
	_cleanup_inode_ struct inode *i = NULL;
	struct change c = {.mask = (uint32_t)h->a, .is_sealed = peer_is_sealed(p)};
	bool go;

	if (mfs_parse_event(h, body, c.name) < 0)
		return -EPROTO;
	i = inode_find(p, &h->node);
	if (!i)
		return 0;
	c.inode = i->id;
	LOCK_SCOPE(&lock);
	go = i->watchers && !i->denied_watchers && join_halves(p, h->c, &c);
	/* Drop the change if the socket is full: nobody could use that many events. */
	if (go && sock >= 0)
		(void)send(sock, &c, sizeof(c), MSG_DONTWAIT | MSG_NOSIGNAL);
	return 0;
}

/* ------------------------------------------------------------------ mosix-mfs-inotify */

/* Finds mosix-mfs-inotify in the directory of our own executable. */
static int find_program(char path[PATH_MAX])
{
	ssize_t n = readlink("/proc/self/exe", path, PATH_MAX - sizeof(PROGRAM));
	char *name;

	if (n <= 0)
		return -ENOENT;
	path[n] = '\0';
	name = strrchr(path, '/') + 1;
	strcpy(name, PROGRAM);
	return access(path, X_OK) < 0 ? -errno : 0;
}

static int start_program(pid_t *ret)
{
	char path[PATH_MAX];
	_cleanup_fd_ int other = -1;
	int fds[2], r = find_program(path);

	if (r < 0)
		return r;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) < 0)
		return -errno;
	other = fds[1];
	*ret = child_spawn((const char *const[]){path, mountpoint,
						 client.sealed_se ? CONF_MFS_SEALED : NULL, NULL},
			   other, -1, -1);
	if (*ret < 0) {
		fd_close(fds[0]);
		return *ret;
	}
	LOCK_SCOPE(&lock);
	sock = fds[0];
	return 0;
}

static void listen_to_program(void)
{
	struct watcher w;
	ssize_t n;

	while ((n = recv(sock, &w, sizeof(w), 0)) > 0 || (n < 0 && errno == EINTR)) {
		if (n == sizeof(w))
			take_watcher(&w);
	}
	pthread_mutex_lock(&lock);
	sock = fd_close(sock);
	pthread_mutex_unlock(&lock);
	/* The next mosix-mfs-inotify reports all watches again. */
	while (rows)
		drop_row(rows->key.inode, rows->key.uid);
}

static void *program_thread(void *arg)
{
	pid_t pid;
	int r;

	for (;;) {
		r = start_program(&pid);
		if (r < 0) {
			log_err("cannot start " PROGRAM
				", programs will not hear of changes on other "
				"nodes: %s",
				strerror(-r));
			return NULL;
		}
		listen_to_program();
		child_wait(pid);
		sleep(RESTART_SECONDS);
	}
}

int subscriptions_start(const char *path)
{
	mountpoint = path;
	return thread_start(program_thread, NULL, 0);
}
