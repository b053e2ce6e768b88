/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements MFS_OP_EVENTS and sends the events (file_events.h). Each session whose client watches
 * a file has its own queue of changes and thread. The event bits are the same in inotify, in
 * fanotify and on the wire. For a new watch, and after a lost connection, it guesses the missed
 * events from timestamps.
 */
#include "mfsfuse/server/inotify/file_events.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/fanotify.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/changes/queue.h"
#include "mfsfuse/server/files/handles.h"
#include "mfsfuse/server/session/connection.h"

#define WATCHED_MAX 100000u /* per session */
#define THREAD_SLOTS 4096u
/* The delay before reading the queue, during which the kernel merges similar events. */
#define GATHER_MS 10

#define RENAME_EVENTS (FAN_MOVED_FROM | FAN_MOVED_TO)
#define FILE_EVENTS (FAN_MODIFY | FAN_ATTRIB | FAN_CLOSE_WRITE)
#define SELF_EVENTS (FAN_DELETE_SELF | FAN_MOVE_SELF)

/* The client has a separate handle for each mount through which it sees a directory or file. */
struct watched_handle {
	struct mfs_fh fh;
	uint64_t mask;
	struct watched_object *w;
	struct watched_handle *next; /* of the same directory or file */
	UT_hash_handle hh;
};

struct watched_object {
	struct object_key key;
	uint64_t mask; /* union over all its handles, including removed ones */
	struct watched_handle *handles;
	UT_hash_handle hh;
};

struct events {
	struct session *s;
	int stop; /* an eventfd that ends the thread */
	pthread_t thread;
	pthread_mutex_t lock; /* protects the rest */
	struct change_queue *changes;
	uint64_t last_move; /* last number that paired the halves of a rename */
	struct watched_object *watched;
	struct watched_handle *handles;
};

/* ------------------------------------------------------------------ origin of changes */

/*
 * Maps thread ids to sessions; a thread serves one connection for its whole life. If two ids share
 * a slot, the later thread wins, and the earlier one's changes are reported like those of other
 * processes.
 */
static struct {
	atomic_int tid;
	_Atomic(struct session *) s;
} thread_sessions[THREAD_SLOTS];

void events_note_worker(struct session *s)
{
	static thread_local struct session *noted;
	int tid;

	if (noted == s)
		return;
	tid = gettid();
	noted = s;
	atomic_store(&thread_sessions[(unsigned int)tid % THREAD_SLOTS].s, s);
	atomic_store(&thread_sessions[(unsigned int)tid % THREAD_SLOTS].tid, tid);
}

/* True if @tid belongs to another process, which may have reused the id of an exited thread. */
static bool is_foreign_thread(pid_t tid)
{
	return syscall(SYS_tkill, tid, 0) == 0 && !thread_is_ours(tid);
}

static bool is_worker_of(pid_t tid, const struct session *s)
{
	const unsigned int slot = (unsigned int)tid % THREAD_SLOTS;

	return atomic_load(&thread_sessions[slot].tid) == tid &&
	       atomic_load(&thread_sessions[slot].s) == s && !is_foreign_thread(tid);
}

/* ------------------------------------------------------------------ reporting */

static void send_event(const struct events *ev, const struct watched_handle *h, uint64_t mask,
		       uint64_t move, const char *name)
{
	const struct mfs_hdr hdr = {
		.op = MFS_OP_EVENT,
		.node = h->fh,
		.a = mask & (h->mask | FAN_ONDIR),
		.c = move,
	};

	/* Without a connection the event is lost; the client will ask for missed events. */
	if (hdr.a & ~(uint64_t)FAN_ONDIR)
		(void)conn_callback(ev->s, &hdr, name);
}

static void report_event(const struct events *ev, const struct watched_object *w, uint64_t mask,
			 const char *name)
{
	const struct watched_handle *h;

	LL_FOREACH (w->handles, h)
		send_event(ev, h, mask, 0, name);
}

static struct watched_object *find_watched(const struct events *ev, const struct change_object *o)
{
	struct watched_object *w = NULL;

	if (o->known)
		HASH_FIND(hh, ev->watched, &o->key, sizeof(o->key), w);
	return w;
}

static const char *entry_name(const struct change_object *dir)
{
	return dir->name && *dir->name && strcmp(dir->name, ".") != 0 ? dir->name : NULL;
}

/*
 * Returns the handle of a rename's other directory on the same mount, if the client watches both
 * halves of the rename; otherwise NULL.
 */
static const struct watched_handle *find_other_half(const struct watched_handle *h, uint64_t mask,
						    const struct watched_object *other,
						    uint64_t other_mask)
{
	const struct watched_handle *o;

	LL_FOREACH (other && h->mask & mask ? other->handles : NULL, o) {
		if (o->fh.mount == h->fh.mount && o->mask & other_mask)
			return o;
	}
	return NULL;
}

/* Sends both halves of a rename back to back, because the client pairs consecutive events. */
static void report_rename(struct events *ev, const struct change_event *e)
{
	const struct watched_object *from = find_watched(ev, &e->dir),
				    *to = find_watched(ev, &e->new_dir);
	const uint64_t dir = e->mask & FAN_ONDIR;
	const struct watched_handle *h, *other;

	LL_FOREACH (from ? from->handles : NULL, h) {
		other = find_other_half(h, FAN_MOVED_FROM, to, FAN_MOVED_TO);
		send_event(ev, h, FAN_MOVED_FROM | dir, other ? ++ev->last_move : 0, e->dir.name);
		if (other)
			send_event(ev, other, FAN_MOVED_TO | dir, ev->last_move, e->new_dir.name);
	}
	LL_FOREACH (to ? to->handles : NULL, h) {
		if (!find_other_half(h, FAN_MOVED_TO, from, FAN_MOVED_FROM))
			send_event(ev, h, FAN_MOVED_TO | dir, 0, e->new_dir.name);
	}
}

/* Returns the events of a file that the client gets through each handle of its directory. */
static uint64_t events_by_name(const struct watched_object *dir)
{
	const struct watched_handle *h;
	uint64_t mask = dir ? FILE_EVENTS : 0;

	LL_FOREACH (dir ? dir->handles : NULL, h)
		mask &= h->mask;
	return mask;
}

/*
 * A change that a directory's watch asks for is reported with the entry's name. On the client that
 * also notifies programs that watch the file itself.
 */
static void handle_watch_event(const struct change_event *e, void *arg)
{
	struct events *ev = arg;
	const struct watched_object *dir = entry_name(&e->dir) ? find_watched(ev, &e->dir) : NULL;
	const struct watched_object *self = find_watched(ev, &e->self);
	const uint64_t by_name = e->mask & events_by_name(dir);
	const uint64_t of_self = e->mask & (FILE_EVENTS | SELF_EVENTS) & ~by_name;

	/* The client's kernel has told its programs of their own changes. */
	if (e->mask & FAN_Q_OVERFLOW || is_worker_of(e->tid, ev->s))
		return;
	if (e->mask & FAN_RENAME)
		report_rename(ev, e);
	if (dir)
		report_event(ev, dir, e->mask & ~(uint64_t)(RENAME_EVENTS | SELF_EVENTS),
			     e->dir.name);
	if (!self && !entry_name(&e->dir))
		self = find_watched(ev, &e->dir);
	if (self && of_self)
		report_event(ev, self, of_self | (e->mask & FAN_ONDIR), NULL);
}

static void *event_thread(void *arg)
{
	struct events *ev = arg;
	struct pollfd fds[] = {
		{.fd = change_queue_fd(ev->changes), .events = POLLIN},
		{.fd = ev->stop, .events = POLLIN},
	};

	while (!fds[1].revents) {
		if (poll(fds, 2, -1) <= 0 || fds[1].revents)
			continue;
		usleep(GATHER_MS * 1000);
		LOCK_SCOPE(&ev->lock);
		change_queue_read(ev->changes, handle_watch_event, ev);
	}
	return NULL;
}

/* ------------------------------------------------------------------ life cycle */

static void handle_free(struct events *ev, struct watched_handle *h)
{
	struct watched_object *w = h->w;

	HASH_DEL(ev->handles, h);
	LL_DELETE(w->handles, h);
	free(h);
	if (w->handles)
		return;
	HASH_DEL(ev->watched, w);
	free(w);
}

static void events_free(struct events *ev)
{
	while (ev->handles)
		handle_free(ev, ev->handles);
	change_queue_free(ev->changes);
	fd_close(ev->stop);
	pthread_mutex_destroy(&ev->lock);
	free(ev);
}

void events_end(struct session *s)
{
	if (!s->events)
		return;
	while (eventfd_write(s->events->stop, 1) < 0 && errno == EINTR)
		;
	pthread_join(s->events->thread, NULL);
	events_free(s->events);
}

static int events_new(struct session *s, struct events **ret)
{
	struct events *ev = calloc(1, sizeof(*ev));
	int r;

	if (!ev)
		return -ENOMEM;
	ev->s = s;
	pthread_mutex_init(&ev->lock, NULL);
	ev->stop = eventfd(0, EFD_CLOEXEC);
	ev->changes = change_queue_new(CHANGES_ON_SUBVOLUMES);
	r = ev->stop < 0 || !ev->changes ? -errno : 0;
	if (r == 0)
		r = -pthread_create(&ev->thread, NULL, event_thread, ev);
	if (r < 0)
		events_free(ev);
	else
		*ret = ev;
	return r;
}

static int events_get(struct session *s, struct events **ret)
{
	int r = 0;

	LOCK_SCOPE(&s->lock);
	if (!s->events)
		r = events_new(s, &s->events);
	*ret = s->events;
	return r;
}

/* ------------------------------------------------------------------ watches */

static int update_mark(const struct events *ev, bool adds, int fd, uint64_t mask)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return -errno;
	if (S_ISDIR(st.st_mode)) {
		if (mask & RENAME_EVENTS)
			mask |= FAN_RENAME;
		mask |= FAN_EVENT_ON_CHILD | FAN_ONDIR;
	} else {
		mask &= FILE_EVENTS | SELF_EVENTS;
	}
	mask &= ~(uint64_t)RENAME_EVENTS;
	if (adds)
		return change_queue_watch(ev->changes, FAN_MARK_INODE, mask, fd);
	change_queue_unwatch(ev->changes, mask, fd);
	return 0;
}

static struct watched_handle *find_handle(const struct events *ev, const struct mfs_fh *fh)
{
	struct watched_handle *h = NULL;

	HASH_FIND(hh, ev->handles, fh, sizeof(*fh), h);
	return h;
}

static struct watched_object *watched_get(struct events *ev, const struct object_key *key)
{
	struct watched_object *w = NULL;

	HASH_FIND(hh, ev->watched, key, sizeof(*key), w);
	if (!w)
		HASH_ADD_NEW(ev->watched, key, *key, w);
	return w;
}

static struct watched_handle *handle_new(struct events *ev, const struct mfs_fh *fh,
					 const struct object_key *key)
{
	struct watched_handle *h;

	if (HASH_COUNT(ev->handles) >= WATCHED_MAX)
		return NULL;
	HASH_ADD_NEW(ev->handles, fh, *fh, h);
	if (!h)
		return NULL;
	h->w = watched_get(ev, key);
	if (!h->w) {
		HASH_DEL(ev->handles, h);
		free(h);
		return NULL;
	}
	LL_PREPEND(h->w->handles, h);
	return h;
}

/* Adds the request's events to the watch of @fd. The caller holds ev->lock. */
static int watch_add(struct events *ev, const struct request *rq, int fd)
{
	const uint64_t mask =
		rq->h.a & (FAN_CREATE | FAN_DELETE | RENAME_EVENTS | FILE_EVENTS | SELF_EVENTS);
	struct object_key key;
	struct watched_handle *h;
	int r = object_key(fd, &key);

	if (r < 0)
		return r;
	h = find_handle(ev, &rq->h.node);
	if (!h)
		h = handle_new(ev, &rq->h.node, &key);
	if (!h)
		return -ENOSPC;
	h->mask |= mask;
	h->w->mask |= mask;
	return update_mark(ev, true, fd, mask);
}

static void watch_remove(struct events *ev, const struct mfs_fh *fh, int fd)
{
	struct watched_handle *h;

	LOCK_SCOPE(&ev->lock);
	h = find_handle(ev, fh);
	if (h && fd >= 0 && h->w->handles == h && !h->next)
		(void)update_mark(ev, false, fd, h->w->mask);
	if (h)
		handle_free(ev, h);
}

/* ------------------------------------------------------------------ missed events */

static bool is_since(const struct statx_timestamp *t, int64_t since)
{
	return t->tv_sec >= since;
}

/*
 * Guesses from timestamps how @name entered @dir after @since. Returns the event mask, or 0 if the
 * name was there before.
 */
static uint64_t guess_arrival_event(int dir, const char *name, int64_t since)
{
	struct statx st;

	if (statx(dir, name, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS | STATX_BTIME, &st) < 0 ||
	    !is_since(&st.stx_ctime, since))
		return 0;
	if (st.stx_mask & STATX_BTIME && !is_since(&st.stx_btime, since))
		return is_since(&st.stx_mtime, since) ? 0 : FAN_MOVED_TO;
	return S_ISDIR(st.stx_mode) ? FAN_CREATE | FAN_ONDIR : FAN_CREATE | FAN_CLOSE_WRITE;
}

static void send_new_names(const struct events *ev, const struct watched_handle *h, int dir,
			   int64_t since)
{
	_cleanup_dir_ DIR *d = NULL;
	const struct dirent *e;

	(void)fd_opendir(AT_FDCWD, fd_path(dir).s, &d);
	while (d && (e = readdir(d))) {
		const uint64_t how = *e->d_name == '.' && (!e->d_name[1] || e->d_name[1] == '.')
					     ? 0
					     : guess_arrival_event(dirfd(d), e->d_name, since);

		if (how)
			send_event(ev, h, how, 0, e->d_name);
	}
}

/*
 * Reports events that a program may have missed lately. A file that has changed gets a
 * modification event, and a directory gets events for its new names. The caller holds ev->lock.
 */
static void send_missed_events(struct events *ev, const struct request *rq, int fd)
{
	const int64_t since = time(NULL) - (int64_t)(rq->h.b < INT32_MAX ? rq->h.b : INT32_MAX);
	struct watched_handle *h;
	struct stat st;

	if (!rq->h.b || fstat(fd, &st) < 0)
		return;
	h = find_handle(ev, &rq->h.node);
	if (h && !S_ISDIR(st.st_mode) && (!rq->h.c || st.st_ctim.tv_sec >= since))
		send_event(ev, h, FAN_MODIFY, 0, NULL);
	if (h && S_ISDIR(st.st_mode) && st.st_mtim.tv_sec >= since)
		send_new_names(ev, h, fd, since);
}

/* Checks that the user may read @fd, because events reveal the names in a directory. */
static int check_read_access(const struct request *rq, int fd)
{
	int r = request_become(rq);

	if (r == 0 && syscall(SYS_faccessat2, fd, "", R_OK, AT_EMPTY_PATH | AT_EACCESS) < 0)
		r = -errno;
	credentials_raise();
	return r;
}

int op_events(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	struct events *ev;
	int r = events_get(rq->s, &ev);

	if (r < 0)
		return r;
	r = inode_fd_open(rq->s, &rq->h.node, &node);
	if (!rq->h.a) {
		watch_remove(ev, &rq->h.node, node.fd);
		return 0;
	}
	if (r < 0 || node.fd < 0)
		return r;
	r = check_read_access(rq, node.fd);
	if (r < 0)
		return r;
	/* Under the lock, a missed creation is reported before any later event of that file. */
	LOCK_SCOPE(&ev->lock);
	r = watch_add(ev, rq, node.fd);
	if (r == 0)
		send_missed_events(ev, rq, node.fd);
	return r;
}
