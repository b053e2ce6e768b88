/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements framed channels; see channel.h. Input and output are linear buffers with a head and a
 * tail, so frames are returned in place and many small frames go out in one write. The data in a
 * buffer moves to the front only when the space after it runs out.
 */
#include "common/net/channel.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/pack.h"

#define READ_CHUNK (64u << 10) /* initial buffer size, and fair share of one call */
#define READ_MIN (16u << 10)   /* minimum space for a read: one TLS record */
#define QUEUED_FDS_MAX 256

struct buf {
	uint8_t *p;
	size_t size, head, tail;
	struct chan_budget *budget; /* or NULL */
};

struct queued_fd {
	uint64_t at; /* output offset of the frame that carries the descriptor */
	int fd;
};

struct chan {
	struct stream *s;
	uint32_t max_body;
	size_t max_queue;
	size_t kept;          /* size up to which an empty buffer stays */
	chan_check_fn *check; /* or NULL */
	void *check_arg;
	bool ready;
	short handshake_events;

	struct buf in;
	int frame_fd;  /* descriptor of the frame that chan_next() returned last */
	int unread_fd; /* that of a frame which chan_unread() has put back */
	int read_end;  /* 0, or the negative errno that ended the input */
	int write_end; /* 0, or the negative errno that ended the output */

	struct buf out;
	uint64_t out_at; /* offset of out.head in the whole output */
	struct queued_fd fds[QUEUED_FDS_MAX];
	unsigned int fd_head, fd_count;
};

static void put_header(uint8_t *p, uint32_t len, uint16_t type, uint16_t flags)
{
	le_put(p, len, 4);
	le_put(p + 4, type, 2);
	le_put(p + 6, flags, 2);
}

/* ------------------------------------------------------------------ buffers */

static size_t buf_len(const struct buf *b)
{
	return b->tail - b->head;
}

/* Frees the memory of @b and installs @p, which may be NULL, instead. Updates the budget. */
static void buf_replace(struct buf *b, uint8_t *p, size_t size, size_t len)
{
	if (b->budget)
		b->budget->used += size - b->size;
	free(b->p);
	*b = (struct buf){.p = p, .size = size, .tail = len, .budget = b->budget};
}

/* Makes room for @want more bytes after the tail. */
static int buf_reserve(struct buf *b, size_t want)
{
	size_t len = buf_len(b), size = b->size ? b->size * 2 : READ_CHUNK;
	uint8_t *p;

	if (b->size - b->tail >= want)
		return 0;
	/* Compact only if that frees at least as many bytes as it copies; otherwise grow. */
	if (b->size - len >= want && b->head >= len) {
		memmove(b->p, b->p + b->head, len);
		b->head = 0;
		b->tail = len;
		return 0;
	}
	while (size < len + want)
		size *= 2;
	if (b->budget && b->budget->used + size - b->size > b->budget->max)
		return -ENOBUFS;
	p = malloc(size);
	if (!p)
		return -ENOMEM;
	if (len)
		memcpy(p, b->p + b->head, len);
	buf_replace(b, p, size, len);
	return 0;
}

static void buf_take(struct buf *b, size_t len)
{
	b->head += len;
	if (b->head == b->tail)
		b->head = b->tail = 0;
}

/* Frees an empty buffer that has grown for a large frame. */
static void buf_trim(struct buf *b, size_t kept)
{
	if (!buf_len(b) && b->size > kept)
		buf_replace(b, NULL, 0, 0);
}

/* ------------------------------------------------------------------ lifecycle */

int chan_new(struct chan **ret, struct stream *s, uint32_t max_body, size_t max_queue)
{
	struct chan *c;

	if (max_body > CHAN_FRAME_MAX) {
		stream_free(s);
		return -EINVAL;
	}
	c = calloc(1, sizeof(*c));
	if (!c) {
		stream_free(s);
		return -ENOMEM;
	}
	c->s = s;
	c->max_body = max_body;
	c->max_queue = max_queue;
	c->kept = READ_CHUNK;
	c->frame_fd = c->unread_fd = -1;
	c->ready = !stream_is_tls(s);
	c->handshake_events = POLLIN | POLLOUT;
	*ret = c;
	return 0;
}

static void drop_output(struct chan *c)
{
	for (; c->fd_count; c->fd_count--)
		stream_close_passed(c->s, c->fds[c->fd_head++ % QUEUED_FDS_MAX].fd);
	buf_replace(&c->out, NULL, 0, 0);
}

struct chan *chan_free(struct chan *c)
{
	if (!c)
		return NULL;
	drop_output(c);
	stream_close_passed(c->s, c->frame_fd);
	stream_close_passed(c->s, c->unread_fd);
	buf_replace(&c->in, NULL, 0, 0);
	stream_free(c->s);
	free(c);
	return NULL;
}

void chan_freep(struct chan **c)
{
	*c = chan_free(*c);
}

void chan_set_budget(struct chan *c, struct chan_budget *b)
{
	c->in.budget = c->out.budget = b;
}

void chan_set_check(struct chan *c, chan_check_fn *check, void *arg)
{
	c->check = check;
	c->check_arg = arg;
}

void chan_keep_buffers(struct chan *c, size_t size)
{
	c->kept = size;
}

void chan_release_buffers(struct chan *c)
{
	buf_trim(&c->in, 0);
	buf_trim(&c->out, 0);
}

int chan_fd(const struct chan *c)
{
	return stream_wait_fd(c->s);
}

bool chan_is_ready(const struct chan *c)
{
	return c->ready;
}

size_t chan_queued(const struct chan *c)
{
	return buf_len(&c->out);
}

/* ------------------------------------------------------------------ input */

/* Returns 1 if a complete frame is at the head, 0 if not yet, or a negative errno to reject it. */
static int frame_status(const struct chan *c)
{
	size_t have = buf_len(&c->in);
	const uint8_t *p;
	uint32_t len;
	int r;

	if (have < CHAN_HEADER)
		return 0;
	p = c->in.p + c->in.head;
	len = le_get32(p);
	if (len > c->max_body || le_get16(p + 6) & ~CHAN_FLAG_FD)
		return -EPROTO;
	r = c->check ? c->check(c->check_arg, le_get16(p + 4), len) : 0;
	return r < 0 ? r : have - CHAN_HEADER >= len;
}

/*
 * Returns how much space to reserve for the next read. The buffer grows towards the announced frame
 * size only in steps, so that a peer must really send data to make us allocate memory.
 */
static size_t read_want(const struct chan *c)
{
	size_t have = buf_len(&c->in);
	size_t want;

	if (have < CHAN_HEADER)
		return READ_MIN;
	want = CHAN_HEADER + (size_t)le_get32(c->in.p + c->in.head);
	want = want > have ? want - have : 0;
	if (want > have && want > READ_CHUNK)
		want = have > READ_CHUNK ? have : READ_CHUNK;
	return want > READ_MIN ? want : READ_MIN;
}

/*
 * Reads once. Returns the number of bytes, 0 if none are available, or a negative errno at the end.
 */
static ssize_t read_some(struct chan *c)
{
	ssize_t n;
	int r;

	r = buf_reserve(&c->in, read_want(c));
	if (r < 0)
		return r;
	n = stream_read(c->s, c->in.p + c->in.tail, c->in.size - c->in.tail);
	if (n == -EAGAIN)
		/* After a write error, expect no more input either. */
		return c->write_end;
	/* TLS can bring the end together with the last frames. A later read finds it again. */
	if (n == 0 && frame_status(c) <= 0)
		return buf_len(&c->in) ? -ECONNRESET : -EPIPE;
	if (n > 0)
		c->in.tail += (size_t)n;
	return n;
}

/*
 * Reads until a frame is complete, the socket is drained, or the channel has had its fair share.
 * Always drains the bytes that TLS has already decrypted, because poll() does not report them.
 * Stops after receiving a descriptor, so that descriptors do not pile up ahead of their frames.
 */
static int read_input(struct chan *c)
{
	size_t total = 0;
	int r = frame_status(c);

	while (r == 0 || stream_pending(c->s)) {
		ssize_t n = read_some(c);

		if (n <= 0)
			return (int)n;
		total += (size_t)n;
		r = frame_status(c);
		if (r < 0)
			return r;
		if (stream_pending(c->s))
			continue;
		if (total >= READ_CHUNK || n < READ_MIN || stream_fd_count(c->s))
			break;
	}
	return r < 0 ? r : 0;
}

int chan_next(struct chan *c, struct chan_frame *ret)
{
	const uint8_t *p;
	int r, fd = -1;

	c->frame_fd = stream_close_passed(c->s, c->frame_fd);
	r = frame_status(c);
	if (r < 0 && !c->read_end)
		c->read_end = r;
	if (r <= 0)
		return c->read_end;
	p = c->in.p + c->in.head;
	if (le_get16(p + 6) & CHAN_FLAG_FD) {
		fd = c->unread_fd >= 0 ? steal_fd(&c->unread_fd) : stream_take_fd(c->s);
		if (fd < 0) {
			c->in.head = c->in.tail;
			return c->read_end = -EPROTO;
		}
	}
	c->frame_fd = fd;
	*ret = (struct chan_frame){
		.len = le_get32(p),
		.type = le_get16(p + 4),
		.body = p + CHAN_HEADER,
		.has_fd = fd >= 0,
	};
	/* The body stays in the buffer until the next read. */
	buf_take(&c->in, CHAN_HEADER + (size_t)ret->len);
	return 1;
}

void chan_unread(struct chan *c, const struct chan_frame *f)
{
	const size_t body = (size_t)(f->body - c->in.p);

	if (!buf_len(&c->in))
		c->in.tail = body + f->len;
	c->in.head = body - CHAN_HEADER;
	c->unread_fd = steal_fd(&c->frame_fd);
}

int chan_take_fd(struct chan *c)
{
	return steal_fd(&c->frame_fd);
}

/* ------------------------------------------------------------------ output */

/* Queues a frame whose body, the last @len bytes of the output, the caller has to fill. */
static int queue_frame(struct chan *c, uint16_t type, size_t len, int fd)
{
	_cleanup_fd_ int copy = -1;
	uint8_t *p;
	int r;

	if (c->write_end || c->read_end)
		return c->write_end ? c->write_end : c->read_end;
	if (len > CHAN_FRAME_MAX)
		return -EMSGSIZE;
	if (buf_len(&c->out) + CHAN_HEADER + len > c->max_queue)
		return -ENOBUFS;
	if (fd >= 0) {
		if (!stream_passes_fds(c->s))
			return -EINVAL;
		if (c->fd_count == QUEUED_FDS_MAX)
			return -ENOBUFS;
		copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
		if (copy < 0)
			return -errno;
	}
	r = buf_reserve(&c->out, CHAN_HEADER + len);
	if (r < 0)
		return r;
	if (copy >= 0) {
		struct queued_fd *q = &c->fds[(c->fd_head + c->fd_count++) % QUEUED_FDS_MAX];

		q->at = c->out_at + buf_len(&c->out);
		q->fd = steal_fd(&copy);
	}
	p = c->out.p + c->out.tail;
	put_header(p, (uint32_t)len, type, fd >= 0 ? CHAN_FLAG_FD : 0);
	c->out.tail += CHAN_HEADER + len;
	return 0;
}

int chan_send(struct chan *c, uint16_t type, const void *body, size_t len, int fd)
{
	const int r = queue_frame(c, type, len, fd);

	if (r == 0 && len)
		memcpy(c->out.p + c->out.tail - len, body, len);
	return r;
}

int chan_send_parts(struct chan *c, uint16_t type, const void *head, size_t head_len,
		    const void *rest, size_t rest_len)
{
	const int r = queue_frame(c, type, head_len + rest_len, -1);

	if (r == 0 && head_len)
		memcpy(c->out.p + c->out.tail - rest_len - head_len, head, head_len);
	if (r == 0 && rest_len)
		memcpy(c->out.p + c->out.tail - rest_len, rest, rest_len);
	return r;
}

/*
 * Writes once, up to the next frame that carries a descriptor. Such a frame must start a new write.
 */
static ssize_t write_some(struct chan *c)
{
	const uint8_t *p = c->out.p + c->out.head;
	size_t len = buf_len(&c->out);
	struct queued_fd *first = &c->fds[c->fd_head % QUEUED_FDS_MAX];
	struct queued_fd *second = &c->fds[(c->fd_head + 1) % QUEUED_FDS_MAX];
	ssize_t n;

	if (c->fd_count && first->at > c->out_at)
		return stream_write(c->s, p, (size_t)(first->at - c->out_at));
	if (c->fd_count == 0)
		return stream_write(c->s, p, len);
	if (c->fd_count > 1)
		len = (size_t)(second->at - c->out_at);
	n = stream_write_fd(c->s, p, len, first->fd);
	if (n > 0) {
		stream_close_passed(c->s, first->fd);
		c->fd_head = (c->fd_head + 1) % QUEUED_FDS_MAX;
		c->fd_count--;
	}
	return n;
}

static int write_output(struct chan *c)
{
	while (buf_len(&c->out)) {
		ssize_t n = write_some(c);

		if (n == -EAGAIN)
			return 0;
		if (n < 0)
			return (int)n;
		buf_take(&c->out, (size_t)n);
		c->out_at += (uint64_t)n;
	}
	buf_trim(&c->out, c->kept);
	return 0;
}

/* ------------------------------------------------------------------ event loop */

short chan_events(const struct chan *c)
{
	short events = 0;

	if (!c->ready)
		return c->read_end ? 0 : c->handshake_events;
	if (!c->read_end && frame_status(c) == 0)
		events |= POLLIN;
	if (buf_len(&c->out))
		events |= POLLOUT;
	return events;
}

/* Returns 0 when the handshake is done, 1 while it is in progress, or a negative errno. */
static int process_handshake(struct chan *c)
{
	int r = stream_handshake(c->s);

	if (r < 0)
		return c->read_end = r;
	if (r > 0) {
		c->handshake_events = r == STREAM_E_WANT_WRITE ? POLLOUT : POLLIN;
		return 1;
	}
	c->ready = true;
	return 0;
}

void chan_write(struct chan *c)
{
	if (!c->ready || c->write_end)
		return;
	c->write_end = write_output(c);
	if (c->write_end)
		drop_output(c);
}

bool chan_has_lost_output(const struct chan *c)
{
	return c->write_end;
}

int chan_process(struct chan *c)
{
	int r;

	c->frame_fd = stream_close_passed(c->s, c->frame_fd);
	if (!c->ready && !c->read_end) {
		r = process_handshake(c);
		if (r)
			return r < 0 ? r : 0;
	}
	/* Even after a write error, read below what the peer sent before it closed. */
	chan_write(c);
	if (!c->read_end) {
		buf_trim(&c->in, c->kept);
		c->read_end = read_input(c);
	}
	return frame_status(c) > 0 ? 0 : c->read_end;
}

/* ------------------------------------------------------------------ blocking use */

static int wait_events(struct chan *c, int64_t deadline)
{
	struct pollfd p = {.fd = chan_fd(c), .events = chan_events(c)};
	int64_t left = -1;
	int n;

	if (deadline >= 0) {
		left = deadline - clock_ms();
		if (left < 0)
			left = 0;
	}
	n = poll(&p, 1, (int)left);
	if (n < 0)
		return errno == EINTR ? 0 : -errno;
	return n == 0 ? -ETIMEDOUT : 0;
}

int chan_flush(struct chan *c, int timeout_ms)
{
	int64_t deadline = timeout_ms < 0 ? -1 : clock_ms() + timeout_ms;

	for (;;) {
		int r = chan_process(c);

		if (r < 0)
			return r;
		if (c->write_end)
			return c->write_end;
		if (c->ready && buf_len(&c->out) == 0)
			return 0;
		r = wait_events(c, deadline);
		if (r < 0)
			return r;
	}
}

int chan_recv(struct chan *c, struct chan_frame *ret, int timeout_ms)
{
	int64_t deadline = timeout_ms < 0 ? -1 : clock_ms() + timeout_ms;

	for (;;) {
		int r = chan_next(c, ret);

		if (r)
			return r;
		r = chan_process(c);
		if (r < 0)
			return r;
		if (frame_status(c) > 0)
			continue;
		r = wait_events(c, deadline);
		if (r < 0)
			return r;
	}
}
