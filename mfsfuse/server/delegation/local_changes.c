/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Marks delegated files and directories, and recalls them when they change. */
#include <fcntl.h>
#include <sys/fanotify.h>
#include <utlist.h>

#include "common/fd.h"
#include "common/log.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/delegation/object.h"

#define NAME_EVENTS (FAN_CREATE | FAN_DELETE | FAN_MOVED_FROM | FAN_MOVED_TO)
/* Setting only the mtime counts as FAN_MODIFY, even for a directory. */
#define SELF_EVENTS (FAN_ATTRIB | FAN_MODIFY | FAN_DELETE_SELF | FAN_MOVE_SELF)
#define DIR_EVENTS (NAME_EVENTS | SELF_EVENTS | FAN_ONDIR)
/* A store to a mapping causes no event, but the end of the mapping does. */
#define FILE_EVENTS (FAN_ATTRIB | FAN_MODIFY | FAN_CLOSE_WRITE | FAN_MOVE_SELF)

/*
 * Marks of directories stay, because there is no descriptor to remove them with. At this many
 * marks, the server recalls everything and removes them all.
 */
#define MARKS_MAX 50000u

static unsigned int marks; /* protected by deleg.lock */

static void marks_flush(void)
{
	struct object *o, *next;

	objects_recall(true);
	change_queue_unwatch_all(deleg.changes, FAN_MARK_INODE);
	marks = 0;
	HASH_ITER (hh, deleg.objects, o, next) {
		if (!o->marked)
			continue; /* it may be under construction */
		o->marked = false;
		object_release_unused(o);
	}
}

uint64_t local_changes_mask(bool dir)
{
	return dir ? DIR_EVENTS : FILE_EVENTS;
}

bool local_changes_watch(struct object *o, int fd)
{
	if (o->dir && ++marks > MARKS_MAX)
		marks_flush();
	o->mount = o->dir ? 0 : mounts_detached_id(o->fh.mount);
	if (!o->dir && !o->mount)
		return false;
	o->marked = change_queue_watch(deleg.changes, FAN_MARK_INODE, local_changes_mask(o->dir),
				       fd) == 0;
	return o->marked;
}

void local_changes_unwatch(struct object *o)
{
	_cleanup_fd_ int found = o->dir || o->fd >= 0 ? -1 : mounts_open_detached(&o->fh, O_PATH);
	const int fd = found < 0 ? o->fd : found;

	if (fd >= 0)
		change_queue_unwatch(deleg.changes, FILE_EVENTS, fd);
	o->marked = false;
}

/* ------------------------------------------------------------------ events */

static struct object *find_object(const struct change_object *o)
{
	return o->known ? object_find(&o->key) : NULL;
}

static bool is_self_event(const struct change_object *dir)
{
	return !dir->name || strcmp(dir->name, ".") == 0;
}

static void handle_change_event(const struct change_event *e, void *arg)
{
	struct object *dir = find_object(&e->dir), *self = find_object(&e->self);
	struct mutation *m;

	if (e->mask & FAN_Q_OVERFLOW) {
		log_warn("The queue of file change events overflowed; recalling all delegations");
		objects_recall(true);
		return;
	}
	DL_SEARCH_SCALAR(deleg.mutations, m, tid, e->tid);
	if (self && !self->dir && (m || thread_is_ours(e->tid)))
		object_recall_unmirrored(self, m);
	else if (self && !self->dir)
		object_recall(self, NULL);
	if (e->mask & NAME_EVENTS && dir && !is_self_event(&e->dir)) {
		object_name_changed(dir, e->dir.name, m);
		return;
	}
	if (self && self->dir)
		dir = self;
	else if (!is_self_event(&e->dir))
		dir = NULL;
	if (!dir || !(e->mask & SELF_EVENTS))
		return;
	if (m && m->times_only)
		object_times_changed(dir, m);
	else
		object_recall(dir, m);
}

void local_changes_drain(void)
{
	change_queue_read(deleg.changes, handle_change_event, NULL);
}
