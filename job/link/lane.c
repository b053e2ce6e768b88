/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Frames records in two streams of an endpoint; see lane.h. */
#include "job/link/lane.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/random.h>

#include "common/pack.h"
#include "job/link/fifo.h"

#define HEAD_BYTES 16
#define BACKLOG_FULL (1u << 20)
#define BACKLOG_MAX (64u << 20) /* more than the windows of all sockets */

struct lane {
	enum endpoint_side side;
	unsigned int out, in; /* streams that know no pieces */
	struct endpoint *ep;  /* NULL until it is open */
	uint64_t epoch;
	bool has_path; /* a deputy's begins with the guest's HELLO */
	struct fifo backlog;
	uint64_t sent_bytes, barrier;
	int error;
};

struct lane *lane_new(enum endpoint_side side)
{
	const bool is_guest = side == ENDPOINT_GUEST;
	struct lane *l = malloc(sizeof(*l));

	if (l)
		*l = (struct lane){.side = side,
				   .out = is_guest ? LINK_TTY_OUT : LINK_TTY_IN,
				   .in = is_guest ? LINK_TTY_IN : LINK_TTY_OUT};
	return l;
}

void lane_free(struct lane *l)
{
	if (!l)
		return;
	endpoint_free(l->ep);
	fifo_clear(&l->backlog);
	free(l);
}

static void note_error(struct lane *l, int r)
{
	if (r < 0 && !l->error)
		l->error = r;
}

int lane_error(const struct lane *l)
{
	return l->error;
}

uint64_t lane_epoch(const struct lane *l)
{
	return l->epoch;
}

static void begin(struct lane *l, uint64_t epoch)
{
	l->ep = endpoint_free(l->ep);
	fifo_clear(&l->backlog);
	l->sent_bytes = 0;
	l->epoch = epoch;
	note_error(l, endpoint_new(&l->ep, l->side));
	if (l->ep && l->has_path)
		endpoint_path_up(l->ep);
}

void lane_path_up(struct lane *l)
{
	l->has_path = true;
	if (l->ep)
		endpoint_path_up(l->ep);
}

void lane_path_down(struct lane *l)
{
	l->has_path = false;
	if (l->ep)
		endpoint_path_down(l->ep);
}

int lane_receive(struct lane *l, const struct link_frame *f)
{
	if (f->kind != LINK_HELLO && f->kind != LINK_DATA && f->kind != LINK_ACK)
		return -EPROTO;
	if (l->side == ENDPOINT_DEPUTY && f->kind == LINK_HELLO) {
		if (f->seq != l->epoch)
			begin(l, f->seq);
		if (!l->has_path)
			lane_path_up(l);
	}
	return l->ep ? endpoint_receive(l->ep, f) : 0;
}

bool lane_next_to_send(struct lane *l, struct link_frame *ret)
{
	size_t len;

	if (!l->ep || l->error)
		return false;
	len = MIN(l->backlog.len, endpoint_space(l->ep, l->out));
	if (len) {
		note_error(l, endpoint_put(l->ep, l->out, fifo_data(&l->backlog), len));
		fifo_drop(&l->backlog, len);
	}
	if (!endpoint_next_to_send(l->ep, ret))
		return false;
	ret->is_of_lane = true;
	if (ret->kind == LINK_HELLO)
		ret->seq = l->epoch;
	return true;
}

void lane_send(struct lane *l, struct lane_record record)
{
	uint8_t head[HEAD_BYTES];
	struct packer p = packer_on(head, sizeof(head));

	if (!l->epoch && l->side == ENDPOINT_GUEST) {
		uint64_t epoch = 0;

		note_error(l, getrandom(&epoch, sizeof(epoch), GRND_INSECURE) < 0 ? -errno : 0);
		begin(l, epoch | 1);
	}
	pack_u32(&p, record.kind);
	pack_u32(&p, record.id);
	pack_u32(&p, (uint32_t)record.value);
	pack_u32(&p, (uint32_t)record.len);
	note_error(l, fifo_put(&l->backlog, head, sizeof(head), BACKLOG_MAX));
	if (record.len)
		note_error(l, fifo_put(&l->backlog, record.data, record.len, BACKLOG_MAX));
	l->sent_bytes += sizeof(head) + record.len;
}

void lane_tell(struct lane *l, enum lane_kind kind, uint32_t id, int32_t value)
{
	lane_send(l, (struct lane_record){.kind = kind, .id = id, .value = value});
}

void lane_send_payload(struct lane *l, const void *data, size_t len)
{
	for (size_t at = 0; at < len; at += LANE_DATA_MAX)
		lane_send(l, (struct lane_record){LANE_PAYLOAD, 0, 0, (const char *)data + at,
						  MIN(len - at, LANE_DATA_MAX)});
}

bool lane_next(struct lane *l, struct lane_record *ret)
{
	struct unpacker u = {0};

	if (!l->ep || l->error)
		return false;
	u.len = endpoint_pending(l->ep, l->in, &u.data);
	ret->kind = (enum lane_kind)unpack_u32(&u);
	ret->id = unpack_u32(&u);
	ret->value = (int32_t)unpack_u32(&u);
	ret->len = unpack_u32(&u);
	if (ret->len > LANE_DATA_MAX)
		note_error(l, -EPROTO);
	ret->data = unpack_raw(&u, ret->len);
	return !u.failed && !l->error;
}

void lane_done(struct lane *l, const struct lane_record *record)
{
	endpoint_delivered(l->ep, l->in, HEAD_BYTES + record->len);
}

bool lane_is_full(const struct lane *l)
{
	return l->backlog.len >= BACKLOG_FULL;
}

uint64_t lane_mark(const struct lane *l)
{
	return l->sent_bytes;
}

bool lane_has_reached(const struct lane *l, uint64_t mark)
{
	return !l->ep || l->error || endpoint_taken(l->ep, l->out) >= mark;
}

void lane_set_barrier(struct lane *l)
{
	l->barrier = lane_mark(l);
}

bool lane_has_barrier(const struct lane *l)
{
	return !lane_has_reached(l, l->barrier);
}
