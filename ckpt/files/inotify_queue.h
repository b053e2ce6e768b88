/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Puts events into the queue of an inotify(7) instance as if they had just happened. The worker
 * uses this through missed_events.c.
 *
 * Linux has no call for that, but it lets a program choose the number of a watch (for criu). So
 * each watch is removed for a while, a scratch file or directory is watched under its number, and
 * the events are re-enacted there.
 *
 * Removing a watch queues IN_IGNORED, which the job must not see. The kernel drops that event if
 * the queue is full, and leaves no trace if the overflow event is already queued. So the queue is
 * first filled with filler events. One filler is taken out for each wanted event, and the rest at
 * the end.
 */
#ifndef MOSIX_CKPT_FILES_INOTIFY_QUEUE_H
#define MOSIX_CKPT_FILES_INOTIFY_QUEUE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/inotify.h>

struct event_watch {
	int wd;
	uint32_t mask; /* of the watch */
	int target_fd; /* O_PATH descriptor of the watched file */
};

struct queued_event {
	int wd;
	uint32_t mask;   /* one event, perhaps with IN_ISDIR */
	uint32_t cookie; /* cookie that pairs two adjacent events as the halves of a move */
	char name[256];
};

struct event_list {
	struct queued_event *list;
	size_t count, size;
};

/* Appends an event. Like the kernel, drops it if it equals the last one. Returns 0 or -ENOMEM. */
int event_list_add(struct event_list *l, const struct queued_event *e);
void event_list_done(struct event_list *l);

/* Takes all events out of the queue and appends them to @ret. Returns 0 or a negative errno. */
int event_queue_take(int fd, struct event_list *ret);
/*
 * Puts @events into the queue, ahead of the events that are already there. Nobody else may use the
 * instance meanwhile. @watches lists all watches of the instance. Events that they report during
 * the call are added to @events. @tmp is a directory on a tmpfs in which scratch files can be left.
 *
 * Returns -E2BIG, and changes nothing, if there are too many events or a resource is lacking. After
 * any other error the instance may lack watches and events, so the program must not continue with
 * it. -ENOTSUP means that an event reports the deletion or move of a watched file itself.
 */
int event_queue_put(int fd, const char *tmp, const struct event_watch *watches, size_t watch_count,
		    struct event_list *events);

#endif
