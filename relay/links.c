/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The TLS connections between relays. A relay dials when it has a frame for a node, and both ends
 * then use that link. If both have dialled, each sends over the link that came up last and receives
 * on both. The links are apart from those of the daemons, so packets flow while a daemon restarts.
 */
#include <errno.h>
#include <netinet/tcp.h>
#include <utlist.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/preamble.h"
#include "common/protocol.h"
#include "relay/backlog.h"
#include "relay/privileged.h"
#include "relay/relay.h"

#define SETUP_SECONDS 3.0
#define REDIAL_SECONDS 0.05
#define SILENT_SECONDS 15 /* a link that is cut for this long is made anew */
#define STRANGERS_MAX 256 /* accepted links that have not said who they are */
#define BUFFER_KEPT (2u << 20)

struct peer {
	uint32_t node;
	struct sockaddr_in at; /* port 0: the daemon does not know the node */
	struct link *link;     /* for sending, or NULL */
	double dialled;        /* time of the last attempt */
	UT_hash_handle hh;
};

struct link {
	struct wire wire;
	struct peer *peer; /* NULL until FRAME_HELLO has come */
	struct backlog backlog;
	struct ev_io connecting;
	struct ev_timer deadline;
	struct link *prev, *next;
};

static struct peer *peer_find(const struct relay *r, uint32_t node)
{
	struct peer *p;

	HASH_FIND(hh, r->peers, &node, sizeof(node), p);
	return p;
}

static struct peer *peer_get(struct relay *r, uint32_t node)
{
	struct peer *p = peer_find(r, node);

	if (!p && (p = calloc(1, sizeof(*p)))) {
		p->node = node;
		HASH_ADD(hh, r->peers, node, sizeof(p->node), p);
	}
	return p;
}

static void link_on_closed(struct wire *w, int error)
{
	struct link *l = (struct link *)w;
	struct relay *r = w->relay;

	if (l->peer && chan_is_ready(w->chan))
		log_info("mosix-relay: the link to node %u has ended: %s", l->peer->node,
			 strerror(-error));
	if (l->peer && l->peer->link == l)
		l->peer->link = NULL;
	ev_io_stop(r->loop, &l->connecting);
	ev_timer_stop(r->loop, &l->deadline);
	DL_DELETE(r->links, l);
	wire_close(w);
	free(l);
}

static int link_on_frame(struct wire *w, const struct chan_frame *f)
{
	struct link *l = (struct link *)w;
	struct relay *r = w->relay;
	struct frame_header h;

	if (l->peer) {
		usage_add(r, &r->usage.received, f->len);
		return forward_frame(r, l->peer->node, f);
	}
	if (f->type != FRAME_HELLO || !frame_header_read(f->body, f->len, &h) || !h.origin ||
	    h.origin == r->self)
		return -EPROTO;
	l->peer = peer_get(r, h.origin);
	if (!l->peer)
		return -ENOMEM;
	l->peer->link = l;
	return 0;
}

static void link_on_deadline(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	struct link *l = t->data;

	if (!l->peer || !chan_is_ready(l->wire.chan))
		link_on_closed(&l->wire, -ETIMEDOUT);
}

static void tune_socket(int fd)
{
	static const struct {
		int level, name, value;
	} options[] = {
		{IPPROTO_TCP, TCP_NODELAY, 1},
		{IPPROTO_TCP, TCP_USER_TIMEOUT, SILENT_SECONDS * 1000},
		{IPPROTO_TCP, TCP_KEEPIDLE, SILENT_SECONDS},
		{IPPROTO_TCP, TCP_KEEPINTVL, SILENT_SECONDS},
		{SOL_SOCKET, SO_KEEPALIVE, 1},
	};

	for (size_t i = 0; i < ARRAY_SIZE(options); i++)
		(void)setsockopt(fd, options[i].level, options[i].name, &options[i].value,
				 sizeof(int));
	/* BBR paces with timers, which halves the speed. The connections inside pace themselves. */
	privileged_use_cubic(fd);
}

/* Takes @fd. Returns NULL on failure. */
static struct link *link_new(struct relay *r, int fd, bool accepted)
{
	_cleanup_(stream_freep) struct stream *s = NULL;
	struct link *l;

	tune_socket(fd);
	if (stream_new_bulk_tls(&s, fd, accepted, PROTOCOL_RELAY_LABEL, r->key) < 0)
		return NULL;
	l = calloc(1, sizeof(*l));
	if (!l || wire_open(&l->wire, r, steal_ptr(s)) < 0) {
		free(l);
		return NULL;
	}
	chan_keep_buffers(l->wire.chan, BUFFER_KEPT);
	l->wire.frame = link_on_frame;
	l->wire.closed = link_on_closed;
	ev_timer_init(&l->deadline, link_on_deadline, SETUP_SECONDS, 0.0);
	l->deadline.data = l;
	ev_timer_start(r->loop, &l->deadline);
	DL_APPEND(r->links, l);
	return l;
}

void links_accept(struct relay *r, int fd)
{
	struct link *l = fd < 0 ? NULL : link_new(r, fd, true), *oldest = NULL;
	unsigned int strangers = 0;

	if (l)
		wire_start(&l->wire);
	DL_FOREACH (r->links, l)
		if (!l->peer && !strangers++)
			oldest = l;
	if (strangers > STRANGERS_MAX)
		link_on_closed(&oldest->wire, -EMFILE);
}

/* ------------------------------------------------------------------ dialling */

static void link_on_connected(struct ev_loop *loop, struct ev_io *io, int revents)
{
	const struct preamble p = {.kind = PREAMBLE_RELAY};
	struct link *l = io->data;
	uint8_t buf[PREAMBLE_SIZE];

	ev_io_stop(loop, io);
	preamble_pack(&p, buf);
	if (send(io->fd, buf, sizeof(buf), MSG_NOSIGNAL) == sizeof(buf))
		wire_start(&l->wire);
	else
		link_on_closed(&l->wire, -errno);
}

static void dial_peer(struct relay *r, struct peer *p)
{
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	uint8_t hello[FRAME_HEADER];
	struct link *l;

	p->dialled = ev_now(r->loop);
	if (fd < 0 ||
	    (connect(fd, (struct sockaddr *)&p->at, sizeof(p->at)) < 0 && errno != EINPROGRESS))
		return;
	l = p->link = link_new(r, steal_fd(&fd), false);
	if (!l)
		return;
	l->peer = p;
	ev_io_init(&l->connecting, link_on_connected, chan_fd(l->wire.chan), EV_WRITE);
	l->connecting.data = l;
	ev_io_start(r->loop, &l->connecting);
	frame_header_write(&(struct frame_header){.origin = (uint16_t)r->self}, hello);
	(void)wire_send(&l->wire, FRAME_HELLO, hello, sizeof(hello));
}

/* Returns the link to @node, which may still be coming up, or NULL. */
static struct link *link_to(struct relay *r, uint32_t node)
{
	struct peer *p = node == r->self ? NULL : peer_find(r, node);

	if (p && !p->link && p->at.sin_port && ev_now(r->loop) - p->dialled >= REDIAL_SECONDS)
		dial_peer(r, p);
	return p ? p->link : NULL;
}

bool link_is_up(struct relay *r, uint32_t node)
{
	const struct link *l = link_to(r, node);

	return l && chan_is_ready(l->wire.chan);
}

void link_send(struct relay *r, uint32_t node, enum frame_type type, const struct frame_header *h,
	       uint8_t *frame, size_t len)
{
	struct link *l = link_to(r, node);

	frame_header_write(h, frame);
	if (!l || wire_send(&l->wire, (uint16_t)type, frame, len) < 0)
		usage_add(r, &r->usage.dropped, 1);
	else
		usage_add(r, &r->usage.sent, len);
}

void link_send_packet(struct relay *r, uint32_t node, struct packet *p, uint32_t uid)
{
	struct link *l = link_to(r, node);

	if (l && backlog_admit(&l->backlog, chan_queued(l->wire.chan), uid, p->len))
		link_send(r, node, FRAME_PACKET, &p->h, p->frame, p->len);
	else
		usage_add(r, &r->usage.dropped, 1);
}

void links_configure(struct relay *r, const Mosix__RelayConfig *m)
{
	if (memcmp(r->key, m->key.data, sizeof(r->key)) != 0) {
		while (r->links)
			link_on_closed(&r->links->wire, -EKEYEXPIRED);
		memcpy(r->key, m->key.data, sizeof(r->key));
	}
	/* A node that is missing keeps its address: a new daemon may not have heard of it yet. */
	for (size_t i = 0; i < m->n_nodes; i++) {
		const Mosix__MfsNode *n = m->nodes[i];
		struct peer *p = peer_get(r, n->node);

		if (n->self)
			r->self = n->node;
		if (!p || !n->address || inet_pton(AF_INET, n->address, &p->at.sin_addr) != 1)
			continue;
		p->at.sin_family = AF_INET;
		p->at.sin_port = htons((uint16_t)n->port);
	}
}
