/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the job's inotify instances, matches their watches against the changes that mosix-mfsd has
 * recorded, and queues the events. See missed_events.h.
 */
#include "ckpt/files/missed_events.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "ckpt/files/inotify_queue.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/mfs/events.h"
#include "common/system/proc.h"

#define FDINFO_MAX (16u << 20)
#define WATCHES_MAX 10000u /* per instance; larger instances get no missed events */
#define TMP "/tmp"         /* private to the worker */
#define HANDLE_MAX 128u
#define HANDLE_FUSE 0x81 /* XFS uses the same value */
#define DEV_MAJOR_SHIFT 20
#define LISTENERS_MAX 16u

/* ------------------------------------------------------------------ recorded changes */

struct records {
	struct mfs_event_record *v; /* since the job was frozen, oldest first */
	size_t count;
};

static const struct mfs_event_record *map_ring(void)
{
	_cleanup_fd_ int fd = open(MFS_EVENTS_PATH, O_RDONLY | O_CLOEXEC);
	void *at;

	if (fd < 0)
		return NULL;
	at = mmap(NULL, sizeof(struct mfs_event_record) * MFS_EVENTS_COUNT, PROT_READ, MAP_SHARED,
		  fd, 0);
	return at == MAP_FAILED ? NULL : at;
}

static int compare_record_numbers(const void *a, const void *b)
{
	const struct mfs_event_record *x = a, *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

/* Copies the records from the time @since on out of the ring. Returns 0 or -ENOMEM. */
static int read_records(int64_t since, struct records *ret)
{
	const struct mfs_event_record *ring = map_ring();

	if (!ring)
		return 0;
	ret->v = calloc(MFS_EVENTS_COUNT, sizeof(*ret->v));
	for (size_t i = 0; ret->v && i < MFS_EVENTS_COUNT; i++) {
		struct mfs_event_record *r = &ret->v[ret->count];

		memcpy(r, &ring[i], sizeof(*r));
		/* Skip a record whose number has changed: it was overwritten during the copy. */
		if (r->number && r->number == atomic_load(&ring[i].number) && r->ms >= since)
			ret->count++;
	}
	munmap((void *)(uintptr_t)ring, sizeof(*ring) * MFS_EVENTS_COUNT);
	if (ret->v)
		qsort(ret->v, ret->count, sizeof(*ret->v), compare_record_numbers);
	return ret->v ? 0 : -ENOMEM;
}

/* ------------------------------------------------------------------ instances and watches */

struct instance {
	int fd; /* a copy of the job's descriptor */
	struct event_watch *watches;
	struct handle {
		int32_t type;
		uint32_t len;
		uint64_t ino;
		uint32_t dev, pad;
		uint8_t data[HANDLE_MAX];
		uint64_t fsid; /* as in the records; 0 if no record has this handle */
	} *handles;            /* one per watch */
	size_t count;
};

struct instances {
	struct instance *v;
	size_t count;
};

static void instance_done(struct instance *in)
{
	for (size_t i = 0; i < in->count; i++)
		fd_close(in->watches[i].target_fd);
	free(in->watches);
	free(in->handles);
	fd_close(in->fd);
}

static void instances_done(struct instances *l)
{
	for (size_t i = 0; i < l->count; i++)
		instance_done(&l->v[i]);
	free(l->v);
}

/*
 * Parses a line of fdinfo:
 *	inotify wd:1 ino:… sdev:83 mask:2 ignored_mask:0 fhandle-bytes:8 fhandle-type:1 f_handle:…
 */
static bool parse_watch(const char *line, struct event_watch *w, struct handle *h)
{
	int at = 0;

	*w = (struct event_watch){.target_fd = -1};
	memset(h, 0, sizeof(*h));
	if (sscanf(line,
		   "inotify wd:%x ino:%lx sdev:%x mask:%x ignored_mask:%*x fhandle-bytes:%x "
		   "fhandle-type:%x f_handle:%n",
		   (unsigned int *)&w->wd, &h->ino, &h->dev, &w->mask, &h->len,
		   (unsigned int *)&h->type, &at) != 6 ||
	    !at || h->len > HANDLE_MAX)
		return false;
	for (uint32_t i = 0; i < h->len; i++) {
		if (sscanf(line + at + 2 * i, "%2hhx", &h->data[i]) != 1)
			return false;
	}
	return true;
}

static int read_watches(struct instance *in)
{
	_cleanup_free_ char *text = NULL;
	char path[40], *save, *line;
	size_t lines = 0;
	int r;

	snprintf(path, sizeof(path), "/proc/self/fdinfo/%d", in->fd);
	r = file_read_at(AT_FDCWD, path, FDINFO_MAX, &text, NULL);
	if (r < 0)
		return r;
	for (const char *c = text; *c; c++)
		lines += *c == '\n';
	if (lines > WATCHES_MAX)
		return 0;
	in->watches = calloc(lines + 1, sizeof(*in->watches));
	in->handles = calloc(lines + 1, sizeof(*in->handles));
	if (!in->watches || !in->handles)
		return -ENOMEM;
	for (line = strtok_r(text, "\n", &save); line; line = strtok_r(NULL, "\n", &save))
		in->count += parse_watch(line, &in->watches[in->count], &in->handles[in->count]);
	return 0;
}

/* True if the instance is already in the list. Processes share an instance after fork(). */
static bool is_known_instance(const struct instances *l, int fd)
{
	const pid_t self = getpid();

	for (size_t i = 0; i < l->count; i++) {
		if (syscall(SYS_kcmp, self, self, KCMP_FILE, l->v[i].fd, fd) == 0)
			return true;
	}
	return false;
}

static int add_instance(struct instances *l, pid_t pid, int number)
{
	_cleanup_fd_ int fd = tasks_copy_fd(pid, number);

	if (fd < 0)
		return fd;
	if (is_known_instance(l, fd))
		return 0;
	if (ARRAY_APPEND(l->v, ARRAY_NO_CAPACITY, l->count,
			 (struct instance){.fd = steal_fd(&fd)}) < 0)
		return -ENOMEM;
	return read_watches(&l->v[l->count - 1]);
}

/* ------------------------------------------------------------------ finding missed events */

static bool has_handle(const struct mfs_event_record *r, const struct handle *h)
{
	return r->handle_type == h->type && r->handle_len == h->len &&
	       memcmp(r->handle, h->data, h->len) == 0;
}

static bool is_about(const struct mfs_event_record *r, const struct handle *h)
{
	return has_handle(r, h) && r->fsid == h->fsid;
}

/* Returns the listener with the most records for the file, which several nodes may be watching. */
static uint64_t best_listener(const struct records *l, const struct handle *h)
{
	struct {
		uint64_t listener;
		size_t count;
	} all[LISTENERS_MAX] = {{0}};
	size_t best = 0;

	for (size_t i = 0; i < l->count; i++) {
		size_t n = 0;

		if (!is_about(&l->v[i], h))
			continue;
		while (n < LISTENERS_MAX - 1 && all[n].count && all[n].listener != l->v[i].listener)
			n++;
		all[n].listener = l->v[i].listener;
		all[n].count++;
		best = all[n].count > all[best].count ? n : best;
	}
	return all[best].listener;
}

/* Appends the events of a record that the watch asks for, in their most likely order. */
static int add_events(const struct mfs_event_record *r, const struct event_watch *w,
		      struct event_list *ret)
{
	static const uint32_t order[] = {IN_MOVED_FROM, IN_MOVED_TO,    IN_CREATE, IN_MODIFY,
					 IN_ATTRIB,     IN_CLOSE_WRITE, IN_DELETE};
	struct queued_event e = {.wd = w->wd, .cookie = r->move};
	int err = 0;

	memcpy(e.name, r->name, sizeof(e.name));
	for (size_t i = 0; err == 0 && i < ARRAY_SIZE(order); i++) {
		if (!(r->mask & w->mask & order[i]))
			continue;
		e.mask = order[i] | (r->mask & IN_ISDIR);
		err = event_list_add(ret, &e);
	}
	return err;
}

/*
 * Stores for each record the index of the watch that it belongs to, or -1. Indexing by record keeps
 * the events in order.
 */
static void match_records(const struct records *l, const struct instance *in, int *ret)
{
	for (size_t i = 0; i < l->count; i++)
		ret[i] = -1;
	for (size_t k = 0; k < in->count; k++) {
		uint64_t listener = 0;

		for (size_t i = 0; i < l->count; i++) {
			if (!is_about(&l->v[i], &in->handles[k]))
				continue;
			if (!listener)
				listener = best_listener(l, &in->handles[k]);
			if (l->v[i].listener == listener)
				ret[i] = (int)k;
		}
	}
}

static int list_missed(const struct records *l, const struct instance *in, struct event_list *ret)
{
	_cleanup_free_ int *matches = calloc(l->count + 1, sizeof(*matches));
	int r = 0;

	if (!matches)
		return -ENOMEM;
	match_records(l, in, matches);
	for (size_t i = 0; r == 0 && i < l->count; i++) {
		if (matches[i] >= 0)
			r = add_events(&l->v[i], &in->watches[matches[i]], ret);
	}
	return r;
}

/* ------------------------------------------------------------------ delivering them */

/* One directory on each of the home node's file systems. */
struct mount_dirs {
	int *fds;
	size_t count;
};

static int mount_dirs_open(const struct missed_job *job, struct mount_dirs *ret)
{
	ret->fds = calloc(job->path_count + 1, sizeof(*ret->fds));
	if (!ret->fds)
		return -ENOMEM;
	for (size_t i = 0; i < job->path_count; i++) {
		ret->fds[ret->count] = open(job->paths[i], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		ret->count += ret->fds[ret->count] >= 0;
	}
	return 0;
}

static void mount_dirs_done(struct mount_dirs *m)
{
	for (size_t i = 0; i < m->count; i++)
		close(m->fds[i]);
	free(m->fds);
}

/* True if @fd is the watched file: a watch on it in another instance must show the same handle. */
static bool is_target(int fd, const struct handle *h)
{
	_cleanup_(instance_done) struct instance in = {
		.fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC)};

	return in.fd >= 0 && inotify_add_watch(in.fd, fd_link(fd).s, IN_DELETE_SELF) >= 0 &&
	       read_watches(&in) == 0 && in.count == 1 &&
	       memcmp(&in.handles[0], h, offsetof(struct handle, fsid)) == 0;
}

static int open_target(const struct mount_dirs *m, const struct handle *h)
{
	union {
		struct file_handle fh;
		uint8_t room[sizeof(struct file_handle) + HANDLE_MAX];
	} u = {.fh = {.handle_bytes = h->len, .handle_type = h->type}};
	int fd = -1;

	memcpy(u.room + sizeof(u.fh), h->data, h->len);
	for (size_t i = 0; fd < 0 && i < m->count; i++) {
		fd = open_by_handle_at(m->fds[i], &u.fh, O_PATH | O_CLOEXEC);
		if (fd >= 0 && !is_target(fd, h))
			fd = fd_close(fd);
	}
	return fd;
}

/*
 * Opens all watched files. Returns false if one is on a file system that has no handles, or that
 * only the job has.
 */
static bool open_targets(const struct mount_dirs *m, struct instance *in)
{
	for (size_t i = 0; i < in->count; i++) {
		if (in->watches[i].target_fd < 0)
			in->watches[i].target_fd = open_target(m, &in->handles[i]);
		if (in->watches[i].target_fd < 0)
			return false;
	}
	return true;
}

static bool is_recorded(const struct records *l, const struct handle *h)
{
	for (size_t i = 0; i < l->count; i++)
		if (has_handle(&l->v[i], h))
			return true;
	return false;
}

/*
 * Finds the fsid of each watch whose handle occurs in the records. Handles alone are ambiguous: the
 * roots of all ext4 file systems have the same one.
 */
static void find_file_systems(const struct mount_dirs *m, const struct records *records,
			      struct instance *in)
{
	for (size_t i = 0; i < in->count; i++) {
		struct handle *h = &in->handles[i];
		struct statfs f;

		if (!is_recorded(records, h))
			continue;
		in->watches[i].target_fd = open_target(m, h);
		if (in->watches[i].target_fd >= 0 && fstatfs(in->watches[i].target_fd, &f) == 0)
			memcpy(&h->fsid, &f.f_fsid, sizeof(h->fsid));
	}
}

static int deliver_to_instance(const struct mount_dirs *m, const struct records *records,
			       struct instance *in)
{
	struct event_list missed = {0};
	int r;

	find_file_systems(m, records, in);
	r = list_missed(records, in, &missed);
	if (r == 0 && missed.count && open_targets(m, in))
		r = event_queue_put(in->fd, TMP, in->watches, in->count, &missed);
	event_list_done(&missed);
	/* -E2BIG: the events do not fit into the queue, and the instance is unchanged. */
	return r == -E2BIG ? 0 : r;
}

/* True for a file on FUSE, which, unlike a disk, has no major device number. */
static bool is_fuse(const struct handle *h)
{
	return h->type == HANDLE_FUSE && h->dev >> DEV_MAJOR_SHIFT == 0;
}

/*
 * True if the job watches a local file. Files of other nodes get their events in another way: see
 * mfsfuse/client/inotify/replay.h.
 */
static bool has_files_of_this_node(const struct instances *l)
{
	for (size_t i = 0; i < l->count; i++) {
		for (size_t k = 0; k < l->v[i].count; k++) {
			if (!is_fuse(&l->v[i].handles[k]))
				return true;
		}
	}
	return false;
}

static int deliver_to_all(const struct missed_job *job, struct instances *l)
{
	static const struct timespec late = {.tv_nsec = MFS_EVENTS_LATE_MS * 1000000};
	_cleanup_(mount_dirs_done) struct mount_dirs m = {0};
	struct records records = {0};
	int r;

	if (!has_files_of_this_node(l))
		return 0;
	nanosleep(&late, NULL);
	r = read_records(job->frozen_at_ms, &records);
	if (r == 0 && records.count)
		r = mount_dirs_open(job, &m);
	for (size_t i = 0; r == 0 && records.count && i < l->count; i++)
		r = deliver_to_instance(&m, &records, &l->v[i]);
	free(records.v);
	return r;
}

int missed_events_deliver(const struct missed_job *job, struct err *e)
{
	const struct mfs_events_pause pause = {job->frozen_at_ms, clock_ms()};
	_cleanup_(instances_done) struct instances l = {0};
	_cleanup_snapshot_ struct snapshot *s = snapshot_take(job->cgroup);
	int r = 0;

	(void)setxattr(job->cgroup, MFS_EVENTS_PAUSE, &pause, sizeof(pause), 0);
	for (struct holding *h = NULL; r == 0 && snapshot_next(s, HOLDS_DESCRIPTOR, &h);) {
		if (holding_is(h, "anon_inode:inotify"))
			r = add_instance(&l, h->pid, h->number);
		if (r == -ENOENT || r == -ESRCH || r == -EACCES)
			r = 0; /* the process has exited, or has closed its files */
	}
	if (r == 0)
		r = snapshot_error(s);
	if (r == 0)
		r = deliver_to_all(job, &l);
	return r < 0 ? err_sys(e, r, "Cannot tell the job which watched files have changed") : 0;
}
