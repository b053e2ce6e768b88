/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes, marks and reads the fanotify groups of a queue, and parses their events; see queue.h. */
#include "mfsfuse/server/changes/queue.h"

#include <signal.h>
#include <sys/epoll.h>
#include <sys/fanotify.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <utlist.h>
#include <linux/magic.h>

#include "common/fd.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/changes/group_closer.h"

#define EVENT_MAX 2048      /* ample for two handles and two names */
#define QUEUE_READS_MAX 256 /* more than a full queue needs */
#define GROUPS_MAX 32       /* of each further kind; the kernel allows root 128 in all */

enum group_kind { GROUP_MAIN, GROUP_SUBVOLUME, GROUP_DEVICE, GROUP_KINDS };

struct change_group {
	int fan;
	struct group_holder holder;
	enum group_kind kind;
	uint64_t id; /* the fsid of a subvolume, or the device */
	struct change_group *next;
};

struct buffer {
	union {
		struct fanotify_event_metadata meta;
		uint8_t room[EVENT_MAX];
	} current;
	uint8_t events[65536];
};

struct change_queue {
	unsigned int flags;
	struct change_group main, *further;
	unsigned int counts[GROUP_KINDS];
	int epoll; /* over all groups; -1 without CHANGES_ON_SUBVOLUMES */
	struct buffer buffer;
};

bool thread_is_ours(pid_t tid)
{
	return tgkill(getpid(), tid, 0) == 0;
}

/* ------------------------------------------------------------------ groups */

static bool open_group(const struct change_queue *q, struct change_group *g)
{
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = g};
	unsigned int flags = FAN_CLASS_NOTIF | FAN_REPORT_FID | FAN_REPORT_DFID_NAME |
			     FAN_UNLIMITED_MARKS | FAN_NONBLOCK | FAN_CLOEXEC;

	if (q->flags & CHANGES_WITH_TARGET)
		flags |= FAN_REPORT_TARGET_FID;
	if (!(q->flags & CHANGES_BY_PROCESS))
		flags |= FAN_REPORT_TID;
	g->fan = fanotify_init(flags, O_RDONLY | O_CLOEXEC);
	g->holder = GROUP_HOLDER_NONE;
	if (g->fan < 0 || !group_closer_hold(g->fan, &g->holder))
		return false;
	return q->epoll < 0 || epoll_ctl(q->epoll, EPOLL_CTL_ADD, g->fan, &event) == 0;
}

static struct change_group *add_group(struct change_queue *q, enum group_kind kind, uint64_t id)
{
	struct change_group *g = q->counts[kind] < GROUPS_MAX ? malloc(sizeof(*g)) : NULL;

	if (!g)
		return NULL;
	*g = (struct change_group){.kind = kind, .id = id};
	if (!open_group(q, g)) {
		group_closer_close(g->fan, g->holder);
		free(g);
		return NULL;
	}
	LL_PREPEND(q->further, g);
	q->counts[kind]++;
	return g;
}

void change_queue_remove_group(struct change_queue *q, struct change_group *g)
{
	(void)epoll_ctl(q->epoll, EPOLL_CTL_DEL, g->fan, NULL);
	group_closer_close(g->fan, g->holder);
	LL_DELETE(q->further, g);
	q->counts[g->kind]--;
	free(g);
}

struct change_group *change_queue_add_device(struct change_queue *q, uint32_t device)
{
	return q ? add_group(q, GROUP_DEVICE, device) : NULL;
}

struct change_queue *change_queue_new(unsigned int flags)
{
	const bool has_groups = flags & CHANGES_ON_SUBVOLUMES;
	struct change_queue *q = calloc(1, sizeof(*q));
	int error;

	if (!q)
		return NULL;
	q->flags = flags;
	q->main.fan = -1;
	q->main.holder = GROUP_HOLDER_NONE;
	q->epoll = has_groups ? epoll_create1(EPOLL_CLOEXEC) : -1;
	if ((!has_groups || q->epoll >= 0) && open_group(q, &q->main))
		return q;
	error = errno;
	change_queue_free(q);
	errno = error;
	return NULL;
}

void change_queue_free(struct change_queue *q)
{
	if (!q)
		return;
	while (q->further)
		change_queue_remove_group(q, q->further);
	fd_close(q->epoll);
	group_closer_close(q->main.fan, q->main.holder);
	free(q);
}

int change_queue_fd(const struct change_queue *q)
{
	if (!q)
		return -1;
	return q->epoll < 0 ? q->main.fan : q->epoll;
}

/* ------------------------------------------------------------------ marks */

/* Returns NULL if there is no room for the group that @fd needs. */
static const struct change_group *choose_group(struct change_queue *q, int fd)
{
	struct statfs f;
	uint64_t fsid;

	if (!q)
		return NULL;
	if (!(q->flags & CHANGES_ON_SUBVOLUMES) || fstatfs(fd, &f) < 0 ||
	    f.f_type != BTRFS_SUPER_MAGIC)
		return &q->main;
	memcpy(&fsid, &f.f_fsid, sizeof(fsid));
	for (const struct change_group *g = q->further; g; g = g->next)
		if (g->kind == GROUP_SUBVOLUME && g->id == fsid)
			return g;
	return add_group(q, GROUP_SUBVOLUME, fsid);
}

static int mark(const struct change_group *g, unsigned int how, uint64_t mask, int fd)
{
	if (!g)
		return -EBADF;
	return fanotify_mark(g->fan, how, mask, AT_FDCWD, fd_path(fd).s) < 0 ? -errno : 0;
}

int change_group_watch(const struct change_group *g, uint64_t mask, int fd)
{
	return mark(g, FAN_MARK_ADD, mask, fd);
}

int change_queue_watch(struct change_queue *q, unsigned int scope, uint64_t mask, int fd)
{
	return mark(choose_group(q, fd), FAN_MARK_ADD | scope, mask, fd);
}

void change_queue_unwatch(struct change_queue *q, uint64_t mask, int fd)
{
	(void)mark(choose_group(q, fd), FAN_MARK_REMOVE, mask, fd);
}

void change_queue_unwatch_all(struct change_queue *q, unsigned int scope)
{
	struct change_group *g, *next;

	if (!q)
		return;
	(void)fanotify_mark(q->main.fan, FAN_MARK_FLUSH | scope, 0, AT_FDCWD, NULL);
	LL_FOREACH_SAFE (q->further, g, next) {
		if (g->kind == GROUP_SUBVOLUME)
			change_queue_remove_group(q, g);
	}
}

/* ------------------------------------------------------------------ events */

/* Parses a record with a file handle and, if @named, a name after the handle. */
static void read_object(const void *record, bool named, struct change_object *ret)
{
	const struct fanotify_event_info_fid *info = record;
	const struct file_handle *fh = (const void *)info->handle;

	ret->known = true;
	ret->key = object_key_of_handle(fh);
	memcpy(&ret->key.fsid, &info->fsid, sizeof(ret->key.fsid));
	if (named)
		ret->name = (const char *)fh->f_handle + fh->handle_bytes;
}

static void read_record(const struct fanotify_event_info_header *h, struct change_event *e)
{
	switch (h->info_type) {
	case FAN_EVENT_INFO_TYPE_DFID_NAME:
	case FAN_EVENT_INFO_TYPE_OLD_DFID_NAME:
		read_object(h, true, &e->dir);
		break;
	case FAN_EVENT_INFO_TYPE_DFID:
		read_object(h, false, &e->dir);
		break;
	case FAN_EVENT_INFO_TYPE_NEW_DFID_NAME:
		read_object(h, true, &e->new_dir);
		break;
	case FAN_EVENT_INFO_TYPE_FID:
		read_object(h, false, &e->self);
		break;
	default:
		break;
	}
}

static void read_event(const struct fanotify_event_metadata *m, struct change_event *ret)
{
	const uint8_t *at = (const uint8_t *)m + m->metadata_len;
	const uint8_t *end = (const uint8_t *)m + m->event_len;

	*ret = (struct change_event){.mask = m->mask, .tid = m->pid};
	while (at < end) {
		const struct fanotify_event_info_header *h = (const void *)at;

		read_record(h, ret);
		at += h->len;
	}
}

/*
 * Parses the first event at @at. Returns its length, or 0 if there is none. The event is copied
 * first, because events are aligned to four bytes but contain 64-bit numbers.
 */
static size_t parse_first_event(struct buffer *b, const uint8_t *at, size_t left,
				struct change_event *ret)
{
	size_t len;

	if (left < sizeof(b->current.meta))
		return 0;
	memcpy(&b->current.meta, at, sizeof(b->current.meta));
	len = b->current.meta.event_len;
	if (len < sizeof(b->current.meta) || len > left)
		return 0;
	if (len > sizeof(b->current) || b->current.meta.mask & FAN_Q_OVERFLOW) {
		*ret = (struct change_event){.mask = FAN_Q_OVERFLOW};
		return len;
	}
	memcpy(b->current.room, at, len);
	read_event(&b->current.meta, ret);
	return len;
}

static void adapt_to_device(struct change_event *e, uint32_t device)
{
	object_key_set_device(&e->dir.key, device);
	object_key_set_device(&e->self.key, device);
	/* NFS renames an open file instead of deleting it, and reports only the new name. */
	if (e->mask & FAN_DELETE && e->dir.name && strncmp(e->dir.name, ".nfs", 4) == 0) {
		e->mask = FAN_ATTRIB;
		e->dir.name = NULL;
	}
}

static void read_group(struct change_queue *q, const struct change_group *g,
		       void (*take)(const struct change_event *e, void *arg), void *arg)
{
	const bool is_bounded = q->flags & CHANGES_BOUNDED;
	struct buffer *b = &q->buffer;

	for (uint64_t reads = 0; !is_bounded || reads < QUEUE_READS_MAX; reads++) {
		const ssize_t n = TEMP_FAILURE_RETRY(read(g->fan, b->events, sizeof(b->events)));
		struct change_event e;
		size_t at = 0, len;

		if (n <= 0)
			return;
		while ((len = parse_first_event(b, b->events + at, (size_t)n - at, &e))) {
			if (g->kind == GROUP_DEVICE)
				adapt_to_device(&e, (uint32_t)g->id);
			take(&e, arg);
			at += len;
		}
		if (is_bounded && (size_t)n < sizeof(b->events) - EVENT_MAX)
			return;
	}
	take(&(struct change_event){.mask = FAN_Q_OVERFLOW}, arg);
}

void change_queue_read(struct change_queue *q,
		       void (*take)(const struct change_event *e, void *arg), void *arg)
{
	struct epoll_event ready[1 + 2 * GROUPS_MAX];
	int count;

	if (!q)
		return;
	read_group(q, &q->main, take, arg);
	count = q->further ? epoll_wait(q->epoll, ready, ARRAY_SIZE(ready), 0) : 0;
	for (int i = 0; i < count; i++)
		read_group(q, ready[i].data.ptr, take, arg);
}
