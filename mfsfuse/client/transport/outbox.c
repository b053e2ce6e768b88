/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes frames to a peer's socket, and queues those that must wait; see outbox.h. */
#include "mfsfuse/client/transport/outbox.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/net/stream.h"
#include "common/scope_lock.h"

/* Our own calls have odd xids; calls for the kernel use its request numbers, which are even. */
static atomic_uint_fast64_t last_xid;

uint64_t xid_next(void)
{
	uint64_t none = 0;

	/* Start from the clock, to avoid the xids of an earlier process. */
	if (!atomic_load(&last_xid))
		atomic_compare_exchange_strong(&last_xid, &none, (uint64_t)clock_nsec() << 1 | 1);
	return atomic_fetch_add(&last_xid, 2) + 2;
}

static void mark_sent(const struct peer *p, struct frame *f)
{
	if (!f->was_sent)
		f->first_session = p->session_count;
	f->was_sent = true;
	if (f->is_notice)
		free(f);
}

/* Writes as much of the frame as the socket takes. Returns true if all of it is sent. */
static bool write_frame(struct peer *p, struct frame *f)
{
	while (f->sent < f->len) {
		ssize_t n = stream_write(p->stream, f->bytes + f->sent, f->len - f->sent);

		if (n < 0) {
			if (n != -EAGAIN)
				p->broken = true;
			return false;
		}
		f->sent += (size_t)n;
	}
	return true;
}

static void send_or_queue(struct peer *p, struct frame *f)
{
	if (!p->stream) {
		peer_want(p);
		if (f->is_notice)
			free(f);
		return;
	}
	if (!p->queue && write_frame(p, f)) {
		mark_sent(p, f);
		return;
	}
	f->is_queued = true;
	DL_APPEND(p->queue, f);
	peer_kick(p);
}

void peer_send_lingering(struct peer *p)
{
	if (p->write_back.lingering)
		send_or_queue(p, steal_ptr(p->write_back.lingering));
}

void peer_send(struct peer *p, struct frame *f)
{
	peer_send_lingering(p);
	send_or_queue(p, f);
}

void peer_send_later(struct peer *p, struct frame *f)
{
	peer_send_lingering(p);
	if (p->stream)
		p->write_back.lingering = f;
	else
		send_or_queue(p, f);
}

void outbox_flush(struct peer *p)
{
	while (p->queue && !p->broken) {
		struct frame *f = p->queue;

		if (!write_frame(p, f))
			return;
		DL_DELETE(p->queue, f);
		f->is_queued = false;
		mark_sent(p, f);
	}
}

void outbox_clear(struct peer *p)
{
	struct frame *f, *next;

	p->write_back.lingering = NULL;
	DL_FOREACH_SAFE (p->queue, f, next) {
		DL_DELETE(p->queue, f);
		f->is_queued = false;
		if (f->is_notice)
			free(f);
	}
}

void peer_notify_with_body(struct peer *p, const struct mfs_hdr *h, const struct packer *body)
{
	const struct mfs_hdr notice = {.len = (uint32_t)body->len,
				       .op = h->op,
				       .xid = xid_next(),
				       .a = h->a,
				       .b = h->b,
				       .node = h->node};
	struct frame *f = malloc(sizeof(*f) + MFS_HDR_SIZE + body->len);

	if (!f)
		return;
	*f = (struct frame){
		.bytes = (uint8_t *)(f + 1), .len = MFS_HDR_SIZE + body->len, .is_notice = true};
	mfs_hdr_pack(&notice, f->bytes);
	if (body->len)
		memcpy(f->bytes + MFS_HDR_SIZE, body->data, body->len);
	peer_send(p, f);
}

void peer_notify_locked(struct peer *p, const struct mfs_hdr *h)
{
	peer_notify_with_body(p, h, &(struct packer){0});
}

void peer_notify(struct peer *p, const struct mfs_hdr *h)
{
	LOCK_SCOPE(&p->lock);
	peer_notify_locked(p, h);
}
