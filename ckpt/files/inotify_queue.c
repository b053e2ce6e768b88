/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and writes the queue of an inotify instance. inotify_queue.h explains how events are
 * re-enacted on scratch files.
 */
#include "ckpt/files/inotify_queue.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"

#define SET_NEXT_WD _IOW('I', 0, int32_t)
#define QUEUE_SIZE "/proc/sys/fs/inotify/max_queued_events"
#define QUEUE_MAX (1u << 20)
#define EVENT_SIZE sizeof(struct inotify_event)
#define ROUNDS_MAX 8
#define SILENT IN_MOVE_SELF /* a mask that never fires: watched scratch files stay put */
#define ASIDE "aside"

struct queue {
	int fd;
	char top[256]; /* the directory of the scratch files */
	size_t left;   /* filler events that are still in the queue */
	const struct event_watch *watches;
	size_t watch_count;
	bool *has_scratch; /* per watch: a scratch file has its number */
	int guard;         /* a second instance, which catches real events meanwhile */
	int *guard_wds;
};

struct path {
	char s[PATH_MAX];
};

/* ------------------------------------------------------------------ lists */

static bool is_same_event(const struct queued_event *a, const struct queued_event *b)
{
	return a->wd == b->wd && a->mask == b->mask && strcmp(a->name, b->name) == 0;
}

int event_list_add(struct event_list *l, const struct queued_event *e)
{
	if (l->count && is_same_event(&l->list[l->count - 1], e))
		return 0;
	return ARRAY_APPEND(l->list, l->size, l->count, *e);
}

void event_list_done(struct event_list *l)
{
	free(l->list);
	*l = (struct event_list){0};
}

static int parse_events(const uint8_t *buf, size_t len, struct event_list *ret)
{
	struct inotify_event h;
	int r = 0;

	for (size_t at = 0; r == 0 && at + sizeof(h) <= len; at += sizeof(h) + h.len) {
		struct queued_event e = {.wd = 0};

		memcpy(&h, buf + at, sizeof(h));
		e.wd = h.wd;
		e.mask = h.mask;
		e.cookie = h.cookie;
		if (h.len > sizeof(e.name) + EVENT_SIZE || at + sizeof(h) + h.len > len)
			return -EPROTO;
		memcpy(e.name, buf + at + sizeof(h), h.len < 255 ? h.len : 255);
		r = event_list_add(ret, &e);
	}
	return r;
}

static int queued_bytes(int fd)
{
	int n;

	return ioctl(fd, FIONREAD, &n) < 0 ? -errno : n;
}

int event_queue_take(int fd, struct event_list *ret)
{
	_cleanup_free_ uint8_t *buf = NULL;
	int n = queued_bytes(fd);
	ssize_t got;

	if (n <= 0)
		return n;
	buf = malloc((size_t)n);
	if (!buf)
		return -ENOMEM;
	got = read(fd, buf, (size_t)n);
	return got < 0 ? -errno : parse_events(buf, (size_t)got, ret);
}

/* ------------------------------------------------------------------ filling the queue */

static int scratch_path(const struct queue *q, int wd, const char *name, struct path *ret)
{
	int n = snprintf(ret->s, sizeof(ret->s), "%s/%d%s%s", q->top, wd, *name ? "/" : "", name);

	return strchr(name, '/') || n >= (int)sizeof(ret->s) ? -ENAMETOOLONG : 0;
}

/*
 * Queues filler events by writing and reading a watched scratch file in turn. The kernel would
 * merge identical neighbours.
 */
static int add_fillers(int file, size_t count)
{
	char c = 0;

	for (size_t i = 0; i < count; i++) {
		if ((i % 2 ? pread(file, &c, 1, 0) : pwrite(file, &c, 1, 0)) != 1)
			return -EIO;
	}
	return 0;
}

static int read_queue_limit(void)
{
	uint64_t n;
	const int r = file_read_number(AT_FDCWD, QUEUE_SIZE, 10, &n);

	return r < 0 ? r : n < 16 || n > QUEUE_MAX ? -ENOTSUP : (int)n;
}

/* Removes @count fillers from the front of the queue. */
static int take_fillers(struct queue *q, size_t count)
{
	uint8_t buf[256 * EVENT_SIZE];

	if (count > q->left)
		return -ENOTSUP;
	while (count) {
		size_t n = count < 256 ? count : 256;

		if (read(q->fd, buf, n * EVENT_SIZE) != (ssize_t)(n * EVENT_SIZE))
			return -EIO;
		count -= n;
		q->left -= n;
	}
	return 0;
}

/*
 * Fills the queue until it overflows. Continues for as long as the queue grows, because an instance
 * keeps the limit that was in force when it was created.
 */
static int fill_queue(struct queue *q)
{
	_cleanup_fd_ int file = -1;
	struct path path;
	int size = read_queue_limit(), before, after, wd, r;

	snprintf(path.s, sizeof(path.s), "%s/filler", q->top);
	file = open(path.s, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (size < 0 || file < 0)
		return size < 0 ? size : -errno;
	wd = inotify_add_watch(q->fd, path.s, IN_MODIFY | IN_ACCESS);
	if (wd < 0)
		return -errno;
	r = add_fillers(file, (size_t)size + 2);
	after = queued_bytes(q->fd);
	do {
		before = after;
		r = r < 0 ? r : add_fillers(file, 64);
		after = queued_bytes(q->fd);
	} while (r == 0 && after > before && after < (int)(QUEUE_MAX * EVENT_SIZE));
	q->left = (size_t)after / EVENT_SIZE;
	inotify_rm_watch(q->fd, wd);
	if (r == 0 && (after < size * (int)EVENT_SIZE || after > before))
		r = -ENOTSUP;
	/* The overflow event comes on top of the limit, so remove one filler. */
	return r < 0 ? r : take_fillers(q, 1);
}

/* ------------------------------------------------------------------ making an event */

/* Sets the mask of the watch on a scratch file. */
static int set_watch_mask(const struct queue *q, int wd, uint32_t mask)
{
	struct path path;

	(void)scratch_path(q, wd, "", &path);
	return inotify_add_watch(q->fd, path.s, mask) == wd ? 0 : -EIO;
}

static void create_scratch(const char *path, bool dir)
{
	_cleanup_fd_ int fd = -1;

	if (dir) {
		(void)mkdir(path, 0700);
		return;
	}
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd >= 0)
		(void)!pwrite(fd, "x", 1, 0);
}

/* Causes an event by opening the file, using it and closing it. */
static int use_file(const struct queue *q, const struct queued_event *e, const char *path)
{
	const uint32_t bit = e->mask & IN_ALL_EVENTS;
	int flags = e->mask & IN_ISDIR                   ? O_RDONLY | O_DIRECTORY
		    : bit & (IN_MODIFY | IN_CLOSE_WRITE) ? O_RDWR
							 : O_RDONLY;
	char c = 0;
	int fd, r = 0;

	if (bit == IN_OPEN)
		r = set_watch_mask(q, e->wd, bit);
	fd = open(path, flags | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	if (r == 0 && bit != IN_OPEN)
		r = set_watch_mask(q, e->wd, bit);
	if (r == 0 && bit == IN_MODIFY)
		r = pwrite(fd, &c, 1, 0) == 1 ? 0 : -EIO;
	if (r == 0 && bit == IN_ACCESS && !(e->mask & IN_ISDIR))
		r = pread(fd, &c, 1, 0) == 1 ? 0 : -EIO;
	if (r == 0 && !(bit & IN_CLOSE))
		r = set_watch_mask(q, e->wd, SILENT);
	close(fd);
	return r;
}

static int change_name(const struct queue *q, const struct queued_event *e, const char *path)
{
	const bool dir = e->mask & IN_ISDIR;
	struct path aside;
	int r;

	snprintf(aside.s, sizeof(aside.s), "%s/" ASIDE, q->top);
	remove(aside.s);
	if (e->mask & (IN_CREATE | IN_MOVED_TO))
		remove(path);
	if (e->mask & IN_MOVED_TO)
		create_scratch(aside.s, dir);
	r = set_watch_mask(q, e->wd, e->mask & IN_ALL_EVENTS);
	if (r < 0)
		return r;
	if (e->mask & IN_CREATE)
		create_scratch(path, dir);
	else if (e->mask & IN_DELETE)
		r = remove(path);
	else if (e->mask & IN_MOVED_FROM)
		r = rename(path, aside.s);
	else
		r = rename(aside.s, path);
	return r < 0 ? -errno : 0;
}

static int make_event(struct queue *q, const struct queued_event *e)
{
	struct path path;
	int r = scratch_path(q, e->wd, e->name, &path);

	if (r == 0)
		r = set_watch_mask(q, e->wd, SILENT);
	if (r < 0)
		return r;
	if (*e->name && !(e->mask & (IN_CREATE | IN_MOVED_TO)))
		create_scratch(path.s, e->mask & IN_ISDIR);
	if (e->mask & (IN_CREATE | IN_DELETE | IN_MOVE))
		r = change_name(q, e, path.s);
	else if (e->mask & IN_ATTRIB)
		r = set_watch_mask(q, e->wd, IN_ATTRIB) < 0 || chmod(path.s, 0700) < 0 ? -EIO : 0;
	else
		r = use_file(q, e, path.s);
	return r < 0 ? r : set_watch_mask(q, e->wd, SILENT);
}

/* Causes both halves of a move with one rename(), so that they share a cookie. */
static int make_move(struct queue *q, const struct queued_event *from,
		     const struct queued_event *to)
{
	struct path old, new;
	int r = scratch_path(q, from->wd, from->name, &old);

	if (r == 0)
		r = scratch_path(q, to->wd, to->name, &new);
	if (r == 0)
		r = set_watch_mask(q, from->wd, SILENT);
	if (r == 0)
		r = set_watch_mask(q, to->wd, SILENT);
	if (r < 0)
		return r;
	create_scratch(old.s, from->mask & IN_ISDIR);
	remove(new.s);
	if (from->wd == to->wd)
		r = set_watch_mask(q, from->wd, IN_MOVE);
	else if (set_watch_mask(q, from->wd, IN_MOVED_FROM) < 0 ||
		 set_watch_mask(q, to->wd, IN_MOVED_TO) < 0)
		r = -EIO;
	if (r == 0 && rename(old.s, new.s) < 0)
		r = -errno;
	if (r == 0)
		r = set_watch_mask(q, from->wd, SILENT);
	return r < 0 ? r : set_watch_mask(q, to->wd, SILENT);
}

/* ------------------------------------------------------------------ watches */

static const struct event_watch *find_watch(const struct queue *q, int wd, size_t *ret)
{
	for (size_t i = 0; i < q->watch_count; i++) {
		*ret = i;
		if (q->watches[i].wd == wd)
			return &q->watches[i];
	}
	return NULL;
}

static int add_watch(const struct queue *q, int wd, const char *path, uint32_t mask)
{
	if (ioctl(q->fd, SET_NEXT_WD, wd) < 0)
		return -errno;
	return inotify_add_watch(q->fd, path, mask) == wd ? 0 : -EIO;
}

/*
 * Creates a scratch file or directory for the watch @wd, if it has none, and watches it under that
 * number.
 */
static int ensure_scratch(struct queue *q, int wd)
{
	size_t at;
	const struct event_watch *w = find_watch(q, wd, &at);
	struct path path;
	struct stat st;

	if (!w)
		return -ENOTSUP;
	if (q->has_scratch[at])
		return 0;
	if (fstat(w->target_fd, &st) < 0)
		return -errno;
	(void)scratch_path(q, wd, "", &path);
	create_scratch(path.s, S_ISDIR(st.st_mode));
	q->has_scratch[at] = true;
	return add_watch(q, wd, path.s, SILENT);
}

static int restore_watch(const struct queue *q, size_t at)
{
	const struct event_watch *w = &q->watches[at];

	if (q->has_scratch[at] && inotify_rm_watch(q->fd, w->wd) < 0)
		return -errno;
	return add_watch(q, w->wd, fd_link(w->target_fd).s, w->mask);
}

/* ------------------------------------------------------------------ the guard instance */

/* Gives the guard the same watches as the job's instance. */
static int guard_begin(struct queue *q)
{
	for (size_t i = 0; i < q->watch_count; i++) {
		q->guard_wds[i] = inotify_add_watch(q->guard, fd_link(q->watches[i].target_fd).s,
						    q->watches[i].mask & IN_ALL_EVENTS);
		if (q->guard_wds[i] < 0)
			return -errno;
	}
	return 0;
}

/* Appends the guard's events to @ret, with the job's watch numbers. */
static int guard_take(const struct queue *q, struct event_list *ret)
{
	_cleanup_(event_list_done) struct event_list l = {0};
	int r = event_queue_take(q->guard, &l);

	for (size_t i = 0; r == 0 && i < l.count; i++) {
		for (size_t k = 0; k < q->watch_count; k++) {
			if (l.list[i].wd != q->guard_wds[k] || l.list[i].mask & IN_IGNORED)
				continue;
			l.list[i].wd = q->watches[k].wd;
			r = event_list_add(ret, &l.list[i]);
			break;
		}
	}
	return r;
}

/* ------------------------------------------------------------------ making all events */

/*
 * True if the event can be re-enacted. IN_DELETE_SELF, IN_MOVE_SELF and the kernel's own notices,
 * such as IN_IGNORED, cannot.
 */
static bool can_make_event(uint32_t mask)
{
	return !(mask & ~(uint32_t)((IN_ALL_EVENTS & ~(IN_DELETE_SELF | IN_MOVE_SELF)) | IN_ISDIR));
}

static bool is_move(const struct event_list *l, size_t i)
{
	return i + 1 < l->count && l->list[i].cookie &&
	       l->list[i].cookie == l->list[i + 1].cookie && l->list[i].mask & IN_MOVED_FROM &&
	       l->list[i + 1].mask & IN_MOVED_TO;
}

static int make_event_at(struct queue *q, const struct event_list *l, size_t i, bool both)
{
	const struct queued_event *e = &l->list[i];
	int r = can_make_event(e->mask) ? ensure_scratch(q, e->wd) : -ENOTSUP;

	if (r == 0 && both)
		r = ensure_scratch(q, e[1].wd);
	if (r == 0)
		r = take_fillers(q, both ? 2 : 1);
	if (r < 0)
		return r;
	return both ? make_move(q, e, e + 1) : make_event(q, e);
}

/* Re-enacts the events in @l, and those that the guard catches meanwhile, until none are left. */
static int make_events(struct queue *q, struct event_list *l)
{
	size_t done = 0;
	int r;

	do {
		for (r = 0; r == 0 && done < l->count; done++) {
			const bool both = is_move(l, done);

			r = make_event_at(q, l, done, both);
			done += both;
		}
		if (r == 0)
			r = guard_take(q, l);
	} while (r == 0 && done < l->count);
	return r;
}

static size_t event_list_bytes(const struct event_list *l)
{
	size_t n = 0;

	for (size_t i = 0; i < l->count; i++) {
		const size_t len = strlen(l->list[i].name);

		n += EVENT_SIZE + (len ? (len + EVENT_SIZE) / EVENT_SIZE * EVENT_SIZE : 0);
	}
	return n;
}

/*
 * Appends the events of @from, from index @skip on, to @l. Leaves out those that @l already has
 * from index @known on: for short periods both the instance and the guard report each event.
 */
static int merge_events(struct event_list *l, size_t known, const struct event_list *from,
			size_t skip)
{
	const size_t end = l->count;
	int r = 0;

	for (size_t i = skip; r == 0 && i < from->count; i++) {
		size_t k = known;

		while (k < end && !is_same_event(&l->list[k], &from->list[i]))
			k++;
		if (k < end)
			known = k + 1;
		else
			r = event_list_add(l, &from->list[i]);
	}
	return r;
}

/*
 * Removes the instance's watches, so that it gets no more real events. Appends the events that have
 * arrived so far to @l.
 */
static int suspend_watches(const struct queue *q, struct event_list *l)
{
	_cleanup_(event_list_done) struct event_list last = {0}, heard = {0};
	const size_t count = l->count;
	int r = 0;

	for (size_t i = 0; r == 0 && i < q->watch_count; i++)
		r = inotify_rm_watch(q->fd, q->watches[i].wd) < 0 ? -errno : 0;
	if (r == 0)
		r = event_queue_take(q->fd, &last);
	for (size_t i = 0; r == 0 && i < last.count; i++) {
		if (!(last.list[i].mask & IN_IGNORED))
			r = event_list_add(l, &last.list[i]);
	}
	if (r == 0)
		r = guard_take(q, &heard);
	if (r == 0)
		r = merge_events(l, count, &heard, 0);
	return r;
}

/*
 * Restores the instance's watches and removes the fillers. The guard keeps its watches until the
 * queue has room again.
 */
static int resume_watches(struct queue *q, const struct event_list *l)
{
	int last = 0, r = 0, n;

	for (size_t i = 0; r == 0 && i < q->watch_count; i++) {
		r = restore_watch(q, i);
		last = q->watches[i].wd > last ? q->watches[i].wd : last;
	}
	if (r == 0)
		r = take_fillers(q, q->left / 2);
	for (size_t i = 0; i < q->watch_count; i++)
		(void)inotify_rm_watch(q->guard, q->guard_wds[i]);
	if (r == 0)
		r = take_fillers(q, q->left);
	if (r < 0)
		return r;
	/* Otherwise the next watch would get a number that was in use just now. */
	(void)ioctl(q->fd, SET_NEXT_WD, last + 1);
	/* The queue must hold at least the events in @l; more may have arrived. */
	n = queued_bytes(q->fd);
	return n < 0 ? n : (size_t)n < event_list_bytes(l) ? -EIO : 0;
}

/*
 * Makes one attempt to queue the events. Returns 0, a negative errno, or 1 if more events arrived
 * at the last moment: they are then in @l, and the queue is empty again.
 */
static int put_once(struct queue *q, struct event_list *l)
{
	_cleanup_(event_list_done) struct event_list all = {0};
	size_t count;
	int r = suspend_watches(q, l);

	if (r == 0)
		r = fill_queue(q);
	if (r == 0)
		r = make_events(q, l);
	if (r == 0)
		r = resume_watches(q, l);
	count = l->count;
	if (r == 0)
		r = guard_take(q, l);
	if (r < 0 || l->count == count)
		return r;
	r = event_queue_take(q->fd, &all);
	if (r == 0)
		r = merge_events(l, count, &all, count);
	return r < 0 ? r : 1;
}

static void queue_done(struct queue *q)
{
	fd_close(q->guard);
	free(q->guard_wds);
	free(q->has_scratch);
}

int event_queue_put(int fd, const char *tmp, const struct event_watch *watches, size_t watch_count,
		    struct event_list *events)
{
	int r = events->count > 0, size = read_queue_limit();

	if (size < 0 || events->count > (size_t)size / 2)
		return -E2BIG;
	for (int i = 0; r == 1 && i < ROUNDS_MAX; i++) {
		_cleanup_(queue_done) struct queue q = {
			.fd = fd,
			.watches = watches,
			.watch_count = watch_count,
			.guard = inotify_init1(IN_CLOEXEC | IN_NONBLOCK),
			.has_scratch = calloc(watch_count + 1, sizeof(*q.has_scratch)),
			.guard_wds = calloc(watch_count + 1, sizeof(*q.guard_wds)),
		};

		snprintf(q.top, sizeof(q.top), "%s/events-XXXXXX", tmp);
		if (!q.has_scratch || !q.guard_wds || q.guard < 0 || !mkdtemp(q.top) ||
		    guard_begin(&q) < 0)
			return i ? -ENOMEM : -E2BIG;
		r = put_once(&q, events);
	}
	return r == 1 ? -EBUSY : r;
}
