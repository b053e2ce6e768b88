/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The protocol logic of one end of a job link: flow control, acknowledgement and retransmission of
 * streams and control messages; see endpoint.h. Offsets count from the job's start, so after any
 * interruption the two ends only need to exchange HELLOs that say how much they have received. The
 * receiver recognises duplicate data by its offset and skips it.
 */
#include "job/link/endpoint.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/pack.h"
#include "job/link/endpoint_priv.h"

#define HELLO_ANSWER 1 /* arg of a HELLO that is a reply; it gets no reply itself */

static bool is_sender(const struct endpoint *ep, unsigned int stream)
{
	assert(stream < ep->stream_end);
	return link_is_input(stream) == (ep->side == ENDPOINT_DEPUTY);
}

static bool has_pieces(unsigned int stream)
{
	return !link_is_input(stream) && stream != LINK_TTY_OUT;
}

static uint32_t hello_len(const struct endpoint *ep)
{
	return ep->stream_end * (uint32_t)sizeof(uint64_t);
}

static struct sender *sender_of(const struct endpoint *ep, unsigned int stream)
{
	assert(is_sender(ep, stream));
	return &((struct endpoint *)ep)->streams[stream].out;
}

static struct receiver *receiver_of(const struct endpoint *ep, unsigned int stream)
{
	assert(!is_sender(ep, stream));
	return &((struct endpoint *)ep)->streams[stream].in;
}

int endpoint_new(struct endpoint **ret, enum endpoint_side side)
{
	struct endpoint *ep = calloc(1, sizeof(*ep));

	if (!ep)
		return -ENOMEM;
	ep->side = side;
	ep->stream_end = LINK_EXTRA;
	*ret = ep;
	return 0;
}

void endpoint_add_stream(struct endpoint *ep, unsigned int stream)
{
	assert(stream < LINK_STREAM_END);
	ep->stream_end = MAX(ep->stream_end, stream + 1);
}

unsigned int endpoint_stream_end(const struct endpoint *ep)
{
	return ep->stream_end;
}

struct endpoint *endpoint_free(struct endpoint *ep)
{
	if (!ep)
		return NULL;
	for (unsigned int s = 0; s < ep->stream_end; s++) {
		fifo_clear(&ep->streams[s].out.queue);
		fifo_clear(&ep->streams[s].in.queue);
		pieces_done(&ep->streams[s].pieces);
	}
	free(ep);
	return NULL;
}

void endpoint_freep(struct endpoint **ep)
{
	*ep = endpoint_free(*ep);
}

void endpoint_path_up(struct endpoint *ep)
{
	ep->path_up = true;
	ep->synced = false;
	ep->hello_due = true;
	ep->hello_arg = 0;
}

void endpoint_path_down(struct endpoint *ep)
{
	ep->path_up = false;
	ep->synced = false;
	ep->hello_due = false;
}

bool endpoint_is_synced(const struct endpoint *ep)
{
	return ep->path_up && ep->synced;
}

/* ------------------------------------------------------------------------- sending streams */

size_t endpoint_space(const struct endpoint *ep, unsigned int stream)
{
	const struct sender *o = sender_of(ep, stream);

	if (o->eof || o->broken || o->queue.len >= LINK_WINDOW)
		return 0;
	return LINK_WINDOW - o->queue.len;
}

int endpoint_put(struct endpoint *ep, unsigned int stream, const void *data, size_t len)
{
	struct sender *o = sender_of(ep, stream);
	const uint64_t end = o->base + o->queue.len;
	int r;

	assert(!o->eof);
	if (o->broken)
		return -EPIPE;
	r = fifo_put(&o->queue, data, len, ENDPOINT_STREAM_MAX);
	if (r >= 0 && has_pieces(stream))
		pieces_add(&ep->streams[stream].pieces, end, len);
	return r;
}

void endpoint_begin_writes(struct endpoint *ep, unsigned int stream)
{
	struct sender *o = sender_of(ep, stream);

	o->has_writes = true;
	o->writes_end = o->base + o->queue.len;
}

int endpoint_put_write(struct endpoint *ep, unsigned int stream, const void *data, size_t len)
{
	const int r = endpoint_put(ep, stream, data, len);

	endpoint_begin_writes(ep, stream);
	return r;
}

void endpoint_hurry(struct endpoint *ep)
{
	ep->marks_are_due = true;
}

void endpoint_put_eof(struct endpoint *ep, unsigned int stream)
{
	struct sender *o = sender_of(ep, stream);

	ep->marks_are_due |= !o->eof;
	o->eof = true;
}

bool endpoint_is_broken(const struct endpoint *ep, unsigned int stream)
{
	return sender_of(ep, stream)->broken;
}

bool endpoint_is_finished(const struct endpoint *ep, unsigned int stream)
{
	const struct sender *o = sender_of(ep, stream);

	return o->broken || (o->eof && o->eof_acked);
}

bool endpoint_is_flushed(const struct endpoint *ep, unsigned int stream)
{
	return !sender_of(ep, stream)->queue.len;
}

uint64_t endpoint_put_total(const struct endpoint *ep, unsigned int stream)
{
	const struct sender *o = sender_of(ep, stream);

	return o->base + o->queue.len;
}

const uint8_t *endpoint_put_bytes(const struct endpoint *ep, unsigned int stream, uint64_t offset)
{
	const struct sender *o = sender_of(ep, stream);

	assert(offset >= o->base && offset - o->base < o->queue.len);
	return fifo_data(&o->queue) + (offset - o->base);
}

uint64_t endpoint_taken(const struct endpoint *ep, unsigned int stream)
{
	const struct sender *o = sender_of(ep, stream);

	return o->broken ? o->consumed : o->base;
}

/* ----------------------------------------------------------------------- receiving streams */

size_t endpoint_pending(const struct endpoint *ep, unsigned int stream, const uint8_t **ret_data)
{
	const struct receiver *in = receiver_of(ep, stream);

	*ret_data = in->queue.len ? fifo_data(&in->queue) : NULL;
	return in->queue.len - (endpoint_is_collected(ep, stream) ? 0 : in->marked);
}

bool endpoint_is_collected(const struct endpoint *ep, unsigned int stream)
{
	const struct receiver *in = receiver_of(ep, stream);

	return in->mark == LINK_DATA_COLLECTED && in->marked == in->queue.len;
}

size_t endpoint_next_write(const struct endpoint *ep, unsigned int stream)
{
	const struct receiver *in = receiver_of(ep, stream);

	return pieces_next_write(&ep->streams[stream].pieces, in->delivered,
				 in->delivered + in->queue.len);
}

void endpoint_delivered(struct endpoint *ep, unsigned int stream, size_t len)
{
	struct receiver *in = receiver_of(ep, stream);

	fifo_drop(&in->queue, len);
	in->delivered += len;
	in->marked = MIN(in->marked, in->queue.len);
	pieces_drop(&ep->streams[stream].pieces, in->delivered);
	in->ack_due = true;
}

uint64_t endpoint_delivered_total(const struct endpoint *ep, unsigned int stream)
{
	return receiver_of(ep, stream)->delivered;
}

void endpoint_set_unread(struct endpoint *ep, unsigned int stream, uint64_t unread)
{
	struct receiver *in = receiver_of(ep, stream);

	if (unread > in->delivered)
		unread = in->delivered;
	in->ack_due |= unread < in->unread;
	in->unread = unread;
}

void endpoint_hold_acks(struct endpoint *ep, unsigned int stream, bool hold)
{
	receiver_of(ep, stream)->holds_acks = hold;
}

bool endpoint_is_at_end(const struct endpoint *ep, unsigned int stream)
{
	const struct receiver *in = receiver_of(ep, stream);

	return in->eof && !in->queue.len && !in->eof_delivered && !in->broken;
}

void endpoint_end_delivered(struct endpoint *ep, unsigned int stream)
{
	struct receiver *in = receiver_of(ep, stream);

	assert(in->eof && !in->queue.len);
	in->eof_delivered = true;
	in->ack_due = true;
}

bool endpoint_is_closed(const struct endpoint *ep, unsigned int stream)
{
	const struct receiver *in = receiver_of(ep, stream);

	return in->eof_delivered || in->broken;
}

void endpoint_break(struct endpoint *ep, unsigned int stream)
{
	struct receiver *in = receiver_of(ep, stream);

	if (!in->broken && !in->eof_delivered)
		endpoint_break_unread(ep, stream, 0);
}

void endpoint_break_unread(struct endpoint *ep, unsigned int stream, uint64_t unread)
{
	struct receiver *in = receiver_of(ep, stream);

	if (in->broken)
		return;
	in->consumed = in->delivered - (unread < in->delivered ? unread : in->delivered);
	in->delivered += in->queue.len;
	in->unread = in->marked = 0;
	fifo_clear(&in->queue);
	in->broken = true;
	in->broken_due = true;
	in->ack_due = true;
}

bool endpoint_is_break_acked(const struct endpoint *ep, unsigned int stream)
{
	return receiver_of(ep, stream)->broken_acked;
}

/* -------------------------------------------------------------------------------- control */

int endpoint_control_put(struct endpoint *ep, enum link_kind kind, uint16_t arg, const void *data,
			 size_t len)
{
	int r = control_check(ep->side, kind, arg, len);

	if (r < 0)
		return r;
	for (uint64_t seq = ep->control_sent_max + 1; kind == LINK_WINSIZE && seq <= ep->out.last;
	     seq++) {
		struct control_message *c = control_slot(&ep->out, seq);

		if (c->kind == LINK_WINSIZE && c->arg == arg) {
			memcpy(c->data, data, len);
			return 0;
		}
	}
	ep->marks_are_due = true;
	return control_append(&ep->out, kind, arg, data, len);
}

bool endpoint_control_next(const struct endpoint *ep, struct link_frame *ret)
{
	struct control_queue *q = &((struct endpoint *)ep)->in;
	const struct control_message *c = control_slot(q, q->done + 1);

	if (q->done == q->last)
		return false;
	*ret = (struct link_frame){
		.kind = c->kind,
		.arg = c->arg,
		.seq = q->done + 1,
		.data = c->data,
		.len = c->len,
	};
	return true;
}

void endpoint_control_done(struct endpoint *ep)
{
	assert(ep->in.done < ep->in.last);
	ep->in.done++;
	ep->control_ack_due = true;
}

bool endpoint_control_is_finished(const struct endpoint *ep)
{
	return ep->out.done == ep->out.last;
}

uint64_t endpoint_control_put_total(const struct endpoint *ep)
{
	return ep->out.last;
}

uint64_t endpoint_control_done_total(const struct endpoint *ep)
{
	return ep->out.done;
}

bool endpoint_has_new_event(const struct endpoint *ep)
{
	return ep->marks_are_due;
}

/* ------------------------------------------------------------------------------ receiving */

static int receive_data(struct endpoint *ep, const struct link_frame *f)
{
	struct receiver *in = receiver_of(ep, f->stream);
	uint64_t received = in->delivered + in->queue.len, skip;
	int r;

	if (f->seq > received)
		return -EPROTO;
	skip = received - f->seq;
	if (skip >= f->len)
		return 0;
	if (in->eof)
		return -EPROTO;
	if (in->broken) {
		in->delivered += f->len - skip;
		in->ack_due = true;
		return 0;
	}
	r = fifo_put(&in->queue, f->data + skip, f->len - skip, LINK_WINDOW);
	if (r >= 0 && has_pieces(f->stream)) {
		pieces_add(&ep->streams[f->stream].pieces, received, f->len - skip);
		in->marked = f->arg ? (f->arg == in->mark ? in->marked : 0) + f->len - skip : 0;
		in->mark = f->arg;
	}
	return r == -ENOBUFS ? -EPROTO : r;
}

static int receive_eof(struct endpoint *ep, const struct link_frame *f)
{
	struct receiver *in = receiver_of(ep, f->stream);

	if (f->arg & LINK_EOF_BROKEN) {
		in->broken_acked = in->broken;
		return in->broken ? 0 : -EPROTO;
	}
	if (f->seq != in->delivered + in->queue.len)
		return -EPROTO;
	in->eof = true;
	in->marked = in->mark == LINK_DATA_COLLECTED ? in->marked : 0;
	in->ack_due = in->ack_due || in->eof_delivered;
	return 0;
}

static int receive_ack(struct endpoint *ep, const struct link_frame *f)
{
	struct sender *o;

	if (f->stream == LINK_CONTROL) {
		if (f->seq > ep->control_sent_max)
			return -EPROTO;
		if (f->seq > ep->out.done)
			ep->out.done = f->seq;
		if (ep->control_sent < ep->out.done)
			ep->control_sent = ep->out.done;
		return 0;
	}
	o = sender_of(ep, f->stream);
	if (o->broken || f->seq < o->base)
		return 0;
	if (f->seq - o->base > o->queue.len)
		return -EPROTO;
	fifo_drop(&o->queue, (size_t)(f->seq - o->base));
	o->base = f->seq;
	pieces_drop(&ep->streams[f->stream].pieces, o->base);
	if (o->sent < o->base)
		o->sent = o->base;
	if (f->arg & LINK_ACK_EOF) {
		if (!o->eof || o->queue.len)
			return -EPROTO;
		o->eof_acked = true;
	}
	return 0;
}

static void sender_break(struct sender *o, uint64_t taken)
{
	o->answer_due = true;
	if (o->broken)
		return;
	o->base += o->queue.len;
	o->sent = o->base;
	fifo_clear(&o->queue);
	o->broken = true;
	/* The peer cannot have read more than was put. */
	o->consumed = taken < o->base ? taken : o->base;
}

static uint64_t hello_get(const struct link_frame *f, unsigned int i)
{
	return le_get64(&f->data[sizeof(uint64_t) * i]);
}

/*
 * Resumes sending at the offsets that the peer reports. A stale HELLO may report less than the peer
 * has acknowledged since, but never more than was put.
 */
static int receive_hello(struct endpoint *ep, const struct link_frame *f)
{
	if (f->len != hello_len(ep))
		return -EPROTO;
	for (unsigned int s = 0; s < ep->stream_end; s++) {
		const struct sender *o = &ep->streams[s].out;

		if (s != LINK_CONTROL && is_sender(ep, s) && !o->broken &&
		    hello_get(f, s) > o->base + o->queue.len)
			return -EPROTO;
	}
	if (hello_get(f, LINK_CONTROL) > ep->control_sent_max)
		return -EPROTO;

	for (unsigned int s = 0; s < ep->stream_end; s++) {
		struct sender *o = &ep->streams[s].out;
		struct receiver *in = &ep->streams[s].in;

		if (s == LINK_CONTROL)
			continue;
		if (is_sender(ep, s)) {
			o->sent = hello_get(f, s) > o->base ? hello_get(f, s) : o->base;
			o->eof_sent = false;
		} else {
			in->ack_due = in->delivered > 0 || in->eof_delivered;
			/* The answer may have come from a copy that had packed its state already.
			 */
			in->broken_due = in->broken;
		}
	}
	ep->control_sent = hello_get(f, LINK_CONTROL);
	if (ep->control_sent < ep->out.done)
		ep->control_sent = ep->out.done;
	ep->control_ack_due = ep->in.done > 0;
	ep->marks_are_due = true;
	if (ep->synced && f->arg != HELLO_ANSWER) {
		ep->hello_due = true;
		ep->hello_arg = HELLO_ANSWER;
	}
	ep->synced = true;
	return 0;
}

static int receive_control(struct endpoint *ep, const struct link_frame *f)
{
	enum endpoint_side peer = ep->side == ENDPOINT_GUEST ? ENDPOINT_DEPUTY : ENDPOINT_GUEST;

	if (control_check(peer, f->kind, f->arg, f->len) < 0)
		return -EPROTO;
	if (f->seq <= ep->in.last)
		return 0;
	if (f->seq != ep->in.last + 1)
		return -EPROTO;
	return control_append(&ep->in, f->kind, f->arg, f->data, f->len) < 0 ? -EPROTO : 0;
}

int endpoint_receive(struct endpoint *ep, const struct link_frame *f)
{
	bool sends;

	if (!ep->path_up || (!ep->synced && f->kind != LINK_HELLO))
		return 0;
	if (f->stream >= ep->stream_end || (f->stream == LINK_CONTROL && f->kind != LINK_ACK))
		return -EPROTO;
	sends = is_sender(ep, f->stream);
	switch (f->kind) {
	case LINK_HELLO:
		return receive_hello(ep, f);
	case LINK_DATA:
		return sends ? -EPROTO : receive_data(ep, f);
	case LINK_EOF:
		return sends ? -EPROTO : receive_eof(ep, f);
	case LINK_ACK:
		return sends || f->stream == LINK_CONTROL ? receive_ack(ep, f) : -EPROTO;
	case LINK_BROKEN:
		if (!sends)
			return -EPROTO;
		sender_break(sender_of(ep, f->stream), f->seq);
		return 0;
	case LINK_SIGNAL:
	case LINK_WINSIZE:
	case LINK_TERMIOS:
	case LINK_STOPPED:
	case LINK_CONT:
	case LINK_ENDED:
	case LINK_GROUND:
	case LINK_OFFSET:
	case LINK_KILL:
	case LINK_KILLED:
	case LINK_KEYS:
	case LINK_WANT:
	case LINK_FLUSH:
	case LINK_LEADS:
	case LINK_ORPHANS:
	case LINK_CALL:
	case LINK_RESULT:
	case LINK_DESCENDANT:
	case LINK_BEGIN:
		return receive_control(ep, f);
	case _LINK_KIND_MAX:
		break;
	}
	return -EPROTO;
}

/* The format is a u8 stream, a u8 that is set if it ends, and a blob, for each input. */
void endpoint_pack_input(const struct endpoint *ep, struct packer *p)
{
	const size_t room = LINK_FIRST_INPUT_MAX - LINK_STREAM_END * (2 + sizeof(uint32_t));

	for (unsigned int s = 0; s < ep->stream_end; s++) {
		const struct sender *o = &ep->streams[s].out;
		const size_t len =
			MIN(MIN(o->queue.len, LINK_FIRST_INPUT_MAX / 2), room - MIN(p->len, room));

		if (o->base || (!len && !o->eof))
			continue;
		pack_u8(p, (uint8_t)s);
		pack_u8(p, o->eof && len == o->queue.len);
		pack_blob(p, len ? fifo_data(&o->queue) : NULL, len);
	}
}

int endpoint_unpack_input(struct endpoint *ep, struct unpacker *u)
{
	while (u->len) {
		const uint8_t stream = unpack_u8(u);
		const bool ends = unpack_bool(u);
		size_t len;
		const uint8_t *data = unpack_blob(u, LINK_FIRST_INPUT_MAX, &len);
		const struct link_frame f = {.stream = stream, .data = data, .len = (uint32_t)len};
		int r;

		if (u->failed || stream >= ep->stream_end || !link_is_input(stream))
			return -EPROTO;
		r = receive_data(ep, &f);
		if (r < 0)
			return r;
		receiver_of(ep, stream)->eof = ends;
	}
	return 0;
}

/* -------------------------------------------------------------------------------- sending */

static void next_hello(struct endpoint *ep, struct link_frame *ret)
{
	for (unsigned int s = 0; s < ep->stream_end; s++) {
		uint64_t v = s == LINK_CONTROL ? ep->in.last : 0;

		if (s != LINK_CONTROL && !is_sender(ep, s))
			v = ep->streams[s].in.delivered + ep->streams[s].in.queue.len;
		le_put(&ep->hello[sizeof(v) * s], v, sizeof(v));
	}
	*ret = (struct link_frame){
		.kind = LINK_HELLO, .arg = ep->hello_arg, .data = ep->hello, .len = hello_len(ep)};
	ep->hello_due = false;
}

/* Returns true if an end of file, a control message or data of a stream but @except is unsent. */
static bool has_news(const struct endpoint *ep, unsigned int except)
{
	for (unsigned int s = 0; s < ep->stream_end; s++) {
		const struct sender *o = &ep->streams[s].out;

		if ((s != except && o->sent < o->base + o->queue.len) ||
		    (o->eof && !o->eof_sent && !o->eof_acked))
			return true;
	}
	return ep->control_sent < ep->out.last;
}

static bool next_from_receiver(struct endpoint *ep, uint8_t stream, struct link_frame *ret)
{
	struct receiver *in = &ep->streams[stream].in;

	if (in->broken_due) {
		*ret = (struct link_frame){
			.kind = LINK_BROKEN, .stream = stream, .seq = in->consumed};
		in->broken_due = false;
		return true;
	}
	if (in->ack_due && (!in->holds_acks || has_news(ep, LINK_CONTROL))) {
		*ret = (struct link_frame){.kind = LINK_ACK, .stream = stream};
		ret->seq = in->delivered - in->unread;
		ret->arg = in->eof_delivered && !in->unread ? LINK_ACK_EOF : 0;
		in->ack_due = false;
		return true;
	}
	return false;
}

static void next_control(struct endpoint *ep, struct link_frame *ret)
{
	const struct control_message *c = control_slot(&ep->out, ++ep->control_sent);

	if (ep->control_sent_max < ep->control_sent)
		ep->control_sent_max = ep->control_sent;
	*ret = (struct link_frame){
		.kind = c->kind,
		.arg = c->arg,
		.seq = ep->control_sent,
		.data = c->data,
		.len = c->len,
	};
}

/* Returns how many bytes the stream's next frame can carry. */
static size_t next_data_len(const struct endpoint *ep, uint8_t stream)
{
	const struct sender *o = &ep->streams[stream].out;
	const uint64_t end = o->sent < o->writes_end ? o->writes_end : o->base + o->queue.len;
	const uint64_t limit = o->base + LINK_WINDOW;
	const size_t max = o->sent < limit ? (size_t)MIN(limit - o->sent, LINK_DATA_MAX) : 0;

	if (o->sent == end || !has_pieces(stream))
		return (size_t)MIN(end - o->sent, max);
	return pieces_next(&ep->streams[stream].pieces, o->sent, end, max);
}

static bool next_from_sender(struct endpoint *ep, uint8_t stream, struct link_frame *ret)
{
	struct sender *o = &ep->streams[stream].out;
	const uint64_t end = o->base + o->queue.len;
	const size_t len = next_data_len(ep, stream);

	if (o->answer_due) {
		*ret = (struct link_frame){
			.kind = LINK_EOF, .stream = stream, .arg = LINK_EOF_BROKEN, .seq = end};
		o->answer_due = false;
		return true;
	}
	if (o->broken || !len)
		return false;
	*ret = (struct link_frame){.kind = LINK_DATA, .stream = stream, .seq = o->sent};
	ret->data = fifo_data(&o->queue) + (o->sent - o->base);
	ret->len = (uint32_t)len;
	o->sent += ret->len;
	/* Without room for the rest in the window, the receiver would wait for it in vain. */
	if (o->sent < o->writes_end && o->writes_end <= o->base + LINK_WINDOW)
		ret->arg = LINK_DATA_UNFINISHED;
	else if (o->has_writes && o->sent > o->writes_end)
		ret->arg = LINK_DATA_COLLECTED;
	else
		o->whole_sent = o->sent;
	return true;
}

/* True if the stream has the only news, and could join more writes until the next ACK. */
static bool lingers(const struct endpoint *ep, uint8_t stream)
{
	const struct sender *o = &ep->streams[stream].out;

	return o->base < o->sent && o->sent == o->whole_sent && o->mark <= o->sent &&
	       o->sent < o->writes_end && o->writes_end == o->base + o->queue.len &&
	       o->writes_end - o->sent < LINK_DATA_MAX && !has_news(ep, stream);
}

static bool next_writes(struct endpoint *ep, struct link_frame *ret)
{
	for (uint8_t s = 0; s < ep->stream_end; s++) {
		const struct sender *o = &ep->streams[s].out;

		if (o->sent < o->writes_end && !lingers(ep, s) && next_from_sender(ep, s, ret))
			return true;
	}
	return false;
}

/*
 * Gives the data that were put before the latest event. Keys are the exception: they must meet the
 * modes and the foreground that the user has seen.
 */
static bool next_marked(struct endpoint *ep, struct link_frame *ret)
{
	for (uint8_t s = 0; ep->marks_are_due && s < ep->stream_end; s++)
		ep->streams[s].out.mark = ep->streams[s].out.base + ep->streams[s].out.queue.len;
	ep->marks_are_due = false;
	if (next_writes(ep, ret))
		return true;
	for (uint8_t s = 0; s < ep->stream_end; s++) {
		const struct sender *o = &ep->streams[s].out;

		if (is_sender(ep, s) && s != LINK_TTY_IN && o->sent < o->mark &&
		    next_from_sender(ep, s, ret))
			return true;
	}
	return false;
}

static bool next_eof(struct endpoint *ep, struct link_frame *ret)
{
	for (uint8_t s = 0; s < ep->stream_end; s++) {
		struct sender *o = &ep->streams[s].out;

		if (!o->eof || o->eof_sent || o->eof_acked || o->broken ||
		    o->sent < o->base + o->queue.len)
			continue;
		*ret = (struct link_frame){.kind = LINK_EOF, .stream = s, .seq = o->sent};
		o->eof_sent = true;
		return true;
	}
	return false;
}

bool endpoint_next_to_send(struct endpoint *ep, struct link_frame *ret)
{
	if (!ep->path_up)
		return false;
	if (ep->hello_due) {
		next_hello(ep, ret);
		return true;
	}
	if (!ep->synced)
		return false;
	for (uint8_t s = 0; s < ep->stream_end; s++)
		if (!is_sender(ep, s) && next_from_receiver(ep, s, ret))
			return true;
	if (ep->control_ack_due) {
		*ret = (struct link_frame){
			.kind = LINK_ACK, .stream = LINK_CONTROL, .seq = ep->in.done};
		ep->control_ack_due = false;
		return true;
	}
	if (next_marked(ep, ret) || next_eof(ep, ret))
		return true;
	if (ep->control_sent < ep->out.last) {
		next_control(ep, ret);
		return true;
	}
	/* Serve the streams round-robin, so that a busy one cannot starve the others. */
	for (unsigned int i = 1; i <= ep->stream_end; i++) {
		uint8_t s = (uint8_t)((ep->turn + i) % ep->stream_end);

		if (is_sender(ep, s) && !lingers(ep, s) && next_from_sender(ep, s, ret)) {
			ep->turn = s;
			return true;
		}
	}
	return false;
}
