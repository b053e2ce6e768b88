/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a line of messages for each link and user, and serves them in turn; see link_room.h. */
#include "daemon/cluster/link_room.h"

#include <stdlib.h>
#include <utlist.h>

#include "common/clock.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"

#define POLL_SECONDS 0.001
/* Other jobs' output may keep the link busy for ever. A line then sends once in this time. */
#define PATIENCE_MS 1000
#define SMALL_BYTES (64u << 10)
#define SMALL_ANSWER_BYTES 4096
#define BACKLOG_MAX (8 * CONN_HIGH_WATER) /* a quarter of what a link can queue */

struct wait {
	link_wait_fn *fn;
	uint64_t a, b;
	size_t bytes;
	struct wait *prev, *next;
};

/* The line that was served last comes last. */
static struct line {
	uint32_t node, uid;
	struct wait *waits; /* never empty */
	int64_t since_ms;
	struct line *prev, *next;
} *lines;

static struct ev_timer timer;

static size_t backlog(struct mosixd *d, uint32_t node)
{
	const struct conn *link = node_conn(d, node);
	const struct node *n = nodes_find(d, node);

	if (link)
		return chan_queued(link->chan);
	/* mosixd sends or drops the messages that wait for a new link within seconds. */
	return n && n->link.queued ? BACKLOG_MAX : 0;
}

/* A large message must not push the link above the mark at which jobs' output pauses. */
static bool fits(struct mosixd *d, uint32_t node, size_t bytes)
{
	return backlog(d, node) < (bytes > SMALL_BYTES ? CONN_LOW_WATER : 2 * CONN_HIGH_WATER);
}

static bool has_room(struct mosixd *d, const struct line *l)
{
	if (clock_ms() - l->since_ms >= PATIENCE_MS)
		return backlog(d, l->node) < BACKLOG_MAX;
	return fits(d, l->node, l->waits->bytes);
}

/* Takes the first wait out of @l, which may go away. */
static struct wait *take_wait(struct line *l)
{
	struct wait *w = l->waits;

	DL_DELETE(l->waits, w);
	DL_DELETE(lines, l);
	l->since_ms = clock_ms();
	if (l->waits)
		DL_APPEND(lines, l);
	else
		free(l);
	return w;
}

static void on_timer(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	struct line *l = lines;

	while (l) {
		struct wait *w;

		if (!has_room(t->data, l)) {
			l = l->next;
			continue;
		}
		w = take_wait(l);
		w->fn(t->data, w->a, w->b);
		free(w);
		l = lines;
	}
	if (!lines)
		ev_timer_stop(loop, t);
}

bool link_room_wait(struct mosixd *d, uint32_t node, uint32_t uid, size_t bytes, link_wait_fn *fn,
		    uint64_t a, uint64_t b)
{
	struct line *l = lines;
	struct wait *w;

	while (l && (l->node != node || l->uid != uid))
		l = l->next;
	if (!l && fits(d, node, bytes))
		return false;
	w = malloc(sizeof(*w));
	if (w && !l && (l = malloc(sizeof(*l)))) {
		*l = (struct line){.node = node, .uid = uid, .since_ms = clock_ms()};
		DL_PREPEND(lines, l);
	}
	if (!w || !l) {
		free(w);
		return false;
	}
	*w = (struct wait){.fn = fn, .a = a, .b = b, .bytes = bytes};
	DL_APPEND(l->waits, w);
	if (!ev_is_active(&timer))
		timer_start(d->loop, &timer, on_timer, d, POLL_SECONDS, POLL_SECONDS);
	return true;
}

bool link_room_is_short(struct mosixd *d, uint32_t node, const ProtobufCMessage *m)
{
	return backlog(d, node) >= BACKLOG_MAX &&
	       protobuf_c_message_get_packed_size(m) > SMALL_ANSWER_BYTES;
}

void link_room_free(struct mosixd *d)
{
	ev_timer_stop(d->loop, &timer);
	while (lines)
		free(take_wait(lines));
}
