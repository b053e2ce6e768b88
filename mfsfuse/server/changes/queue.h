/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reports the changes that this node's processes make to files, by fanotify(7). Each module has a
 * queue of its own, so that an overflow harms no other.
 *
 * The caller serialises the calls for a queue. Only change_group_watch() needs no lock, and so do
 * the marks of a queue without CHANGES_ON_SUBVOLUMES. NULL is a queue that watches nothing.
 */
#ifndef MOSIX_MFSFUSE_SERVER_CHANGES_QUEUE_H
#define MOSIX_MFSFUSE_SERVER_CHANGES_QUEUE_H

#include "mfsfuse/server/changes/object_key.h"

/* A directory or file. */
struct change_object {
	bool known;
	struct object_key key;
	const char *name; /* in this directory; NULL, "." or "": the object itself */
};

struct change_event {
	uint64_t mask; /* FAN_Q_OVERFLOW: events were lost; no other field is set */
	pid_t tid;     /* the thread that made the change */
	struct change_object dir, self;
	struct change_object new_dir; /* for FAN_RENAME; `dir` is then the old directory */
};

enum change_queue_flag {
	/*
	 * The kernel lets no group mix marks on a btrfs subvolume with any others. Such a queue
	 * adds a group for each of up to 32 subvolumes.
	 */
	CHANGES_ON_SUBVOLUMES = 1,
	CHANGES_WITH_TARGET = 2, /* `self` is also set for the file whose name changes */
	CHANGES_BY_PROCESS = 4,  /* `tid` is that of the process */
	CHANGES_BOUNDED = 8,     /* a read ends even in a flood, which counts as an overflow */
};

struct change_queue;

/* Returns NULL and sets errno if it fails. */
struct change_queue *change_queue_new(unsigned int flags);
/* May wait for the kernel, so hold no lock that others need. */
void change_queue_free(struct change_queue *q);
/* Returns a descriptor that is readable while the queue has events. */
int change_queue_fd(const struct change_queue *q);
/* Calls @take for each queued event. */
void change_queue_read(struct change_queue *q,
		       void (*take)(const struct change_event *e, void *arg), void *arg);

/*
 * Watches @fd, which may have O_PATH, for the events of @mask. @scope is FAN_MARK_INODE,
 * FAN_MARK_MOUNT or FAN_MARK_FILESYSTEM. Returns 0 or a negative errno.
 */
int change_queue_watch(struct change_queue *q, unsigned int scope, uint64_t mask, int fd);
void change_queue_unwatch(struct change_queue *q, uint64_t mask, int fd);
/* Removes all marks of @scope, except those of devices. */
void change_queue_unwatch_all(struct change_queue *q, unsigned int scope);

/* A part of a queue for a file system whose keys come from object_key_on_device(). */
struct change_group;

/* The queue needs CHANGES_ON_SUBVOLUMES, and takes 32 devices. Returns NULL if it fails. */
struct change_group *change_queue_add_device(struct change_queue *q, uint32_t device);
void change_queue_remove_group(struct change_queue *q, struct change_group *g);
int change_group_watch(const struct change_group *g, uint64_t mask, int fd);

/* True if @tid is a living thread of this server. */
bool thread_is_ours(pid_t tid);

#endif
