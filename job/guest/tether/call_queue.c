/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the calls that the receiver has taken, and answers them; see call_queue.h. */
#include "job/guest/tether/call_queue.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <utlist.h>

#include "ckpt/process/tether_mark.h"
#include "common/fail_point.h"
#include "job/guest/event_loop.h"
#include "job/guest/tether/receiver.h"

#define CALLS_MAX 4096             /* further calls wait in the kernel */
#define RESTART_UNLESS_HANDLED 514 /* the kernel's ERESTARTNOHAND */

void call_queue_forget(struct call_queue *q, struct call *c)
{
	DL_DELETE(q->calls, c);
	free(c->socket);
	free(c);
	if (q->count-- == CALLS_MAX)
		ev_io_start(event_loop, &q->received);
}

bool call_is_waiting(const struct call *c)
{
	return ioctl(c->listener, SECCOMP_IOCTL_NOTIF_ID_VALID, &c->id) == 0;
}

bool call_queue_answer(struct call_queue *q, struct call *c, int64_t result, uint32_t flags)
{
	struct seccomp_notif_resp r = {.id = c->id,
				       .val = MAX(result, 0),
				       .error = (int32_t)MIN(result, 0),
				       .flags = flags};
	const bool taken = ioctl(c->listener, SECCOMP_IOCTL_NOTIF_SEND, &r) == 0;

	call_queue_forget(q, c);
	return taken;
}

struct call *call_queue_find(const struct call_queue *q, uint64_t serial)
{
	struct call *c;

	DL_SEARCH_SCALAR(q->calls, c, serial, serial);
	return c;
}

void call_queue_prune(struct call_queue *q)
{
	struct call *c, *next;

	DL_FOREACH_SAFE (q->calls, c, next)
		if (!call_is_waiting(c))
			call_queue_forget(q, c);
}

static void close_listener(struct call_queue *q, int listener)
{
	struct call *c, *next;

	DL_FOREACH_SAFE (q->calls, c, next)
		if (c->listener == listener)
			call_queue_forget(q, c);
	close(listener);
}

static void add_call(struct call_queue *q, int listener, const struct seccomp_notif *n)
{
	struct call *c = calloc(1, sizeof(*c));

	if (!c) {
		(void)ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND,
			    &(struct seccomp_notif_resp){.id = n->id, .error = -ENOMEM});
		return;
	}
	c->listener = listener;
	c->id = n->id;
	c->serial = ++q->last_serial;
	c->what = (struct held_call){.tid = (pid_t)n->pid, .number = n->data.nr};
	c->address = n->data.instruction_pointer;
	memcpy(c->what.args, n->data.args, sizeof(c->what.args));
	DL_APPEND(q->calls, c);
	if (++q->count == CALLS_MAX)
		ev_io_stop(event_loop, &q->received);
	q->on_call(q->arg, c, &n->data);
}

/* Returns false if nothing has arrived. */
static bool take_entry(struct call_queue *q)
{
	struct received entry;

	if (!q->receiver || !receiver_next(q->receiver, &entry))
		return false;
	if (entry.is_last)
		close_listener(q, entry.listener);
	else
		add_call(q, entry.listener, &entry.call);
	return true;
}

static void on_received(struct ev_loop *loop, ev_io *w, int revents)
{
	struct call_queue *q = w->data;

	if (take_entry(q))
		q->on_change(q->arg);
}

/* A poll may have been held for long, and a signal of that time must end its wait. */
static int restart_code(const struct held_call *call)
{
	const bool may_wait = call->number == SYS_poll
				      ? (int)call->args[2] != 0
				      : call->number == SYS_ppoll || call->number == SYS_select ||
						call->number == SYS_pselect6;

	return may_wait ? RESTART_UNLESS_HANDLED : TETHER_RESTART;
}

void call_queue_restart(struct call_queue *q)
{
	struct call *c, *next;

	do {
		DL_FOREACH_SAFE (q->calls, c, next)
			(void)call_queue_answer(q, c, -restart_code(&c->what), 0);
	} while (take_entry(q));
}

bool call_queue_listen(struct call_queue *q, int listener)
{
	if (!q->receiver && (q->receiver = receiver_start())) {
		ev_io_init(&q->received, on_received, receiver_fd(q->receiver), EV_READ);
		q->received.data = q;
		ev_io_start(event_loop, &q->received);
	}
	if (q->receiver && FAIL_POINT("guest/listener") == 0 &&
	    receiver_add(q->receiver, listener) == 0)
		return true;
	close(listener);
	return false;
}

bool call_queue_has_listened(const struct call_queue *q)
{
	return q->receiver;
}

int call_queue_take_over(struct call_queue *q)
{
	struct received last;
	const struct call *c;

	while (take_entry(q))
		;
	if (!receiver_restart(q->receiver, &last))
		return -EAGAIN;
	DL_SEARCH_SCALAR(q->calls, c, id, last.call.id);
	if (!c && last.call.pid &&
	    call_is_waiting(&(struct call){.listener = last.listener, .id = last.call.id}))
		add_call(q, last.listener, &last.call);
	return 0;
}
