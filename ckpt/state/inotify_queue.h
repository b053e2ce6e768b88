/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Puts events into the queue of an inotify(7) instance, as if they had just happened.
 *
 * Linux has no call for that. But the number of a watch can be chosen (for criu): while a watch is
 * away, a file or directory of our own has its number, and there we do what the events tell of. The
 * event IN_IGNORED that the end of a watch makes is dropped by the kernel if the queue is full, and
 * without a trace if the event of its overflow is in the queue already. So the queue is filled
 * first, one of these events is taken out for each one that is wanted, and the others at the end.
 */
#ifndef MOSIX_CKPT_STATE_INOTIFY_QUEUE_H
#define MOSIX_CKPT_STATE_INOTIFY_QUEUE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/inotify.h>

struct event_watch {
	int wd;
	uint32_t mask; /* of the watch */
	int target;    /* O_PATH descriptor of what is watched */
};

struct event {
	int wd;
	uint32_t mask; /* one event, perhaps with IN_ISDIR */
	uint32_t move; /* the same in two events that follow each other: the halves of a move */
	char name[256];
};

struct event_list {
	struct event *v;
	size_t count, size;
};

/* The kernel makes one event of neighbours that are alike, and so does this. 0 or -ENOMEM. */
int event_list_add(struct event_list *l, const struct event *e);
void event_list_done(struct event_list *l);

/* Takes all events out of the queue. 0 or negative. */
int event_queue_take(int fd, struct event_list *ret);
/*
 * Puts @events into the queue, before those that are there. Nobody else may use the instance
 * meanwhile. @watches lists all watches of the instance. Events that they report during the call
 * are added to @events.
 * @tmp: a directory on a tmpfs where files can stay. After an error the instance may lack watches
 * and events: a program must not go on with it. -ENOTSUP: an event tells of the end or another
 * place of what is watched. -E2BIG: there are too many, or too little of something else, and
 * nothing was done.
 */
int event_queue_put(int fd, const char *tmp, const struct event_watch *watches, size_t watch_count,
		    struct event_list *events);

#endif
