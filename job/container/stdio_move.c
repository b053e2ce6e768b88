/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries a job's standard streams across a move: the source's guest packs pipe contents and
 * terminal state, and the destination's guest recreates them. See stdio_ends.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "job/container/pipe_pieces.h"
#include "job/container/stdio_ends.h"
#include "job/container/terminal.h"
#include "job/link/pieces.h"

#define STDIO_VERSION 2u /* checkpoints may hold version 1, which has no extra streams */
#define USUAL_PIPE_BYTES (64 << 10)

static_assert(ENGINE_INHERIT_MAX == STDIO_INHERIT_MAX + CARRIED_MAX, "all that a job inherits");

int stdio_freeze(struct stdio *s, struct endpoint *ep)
{
	int r;

	if (!stdio_has_tty(s))
		return 0;
	r = terminal_take_output(s, ep);
	return r < 0 ? r : terminal_take_input(s);
}

int stdio_thaw(struct stdio *s)
{
	return stdio_has_tty(s) ? terminal_put_input(s) : 0;
}

/* --------------------------------------------------------------------------------- source */

struct pipe_contents {
	uint8_t *data;
	size_t len;
	int size; /* of the pipe */
	struct pieces pieces;
};

static void pipe_contents_done(struct pipe_contents *c)
{
	free(c->data);
	pieces_done(&c->pieces);
}

/* Takes all @len bytes out of the pipe @fd, which nobody else uses. */
static int take_contents(int fd, size_t len, struct pipe_contents *c)
{
	bool more;

	c->data = malloc(len + PIPE_BUF);
	if (!c->data)
		return -ENOMEM;
	while (c->len < len) {
		const ssize_t n =
			pipe_read_piece(fd, c->data + c->len, len + PIPE_BUF - c->len, &more);

		if (n <= 0)
			return -EIO;
		pieces_add(&c->pieces, c->len, (size_t)n);
		c->len += (size_t)n;
	}
	return 0;
}

/*
 * Copies the contents of a pipe without consuming them, so that an aborted move has nothing to
 * undo. The @fd -1 stands for an empty pipe.
 */
static int copy_contents(int fd, struct pipe_contents *c)
{
	_cleanup_fd_ int in = -1, copy_read = -1, copy_write = -1;
	int fds[2], len = 0;

	c->size = fd < 0 ? USUAL_PIPE_BYTES : fcntl(fd, F_GETPIPE_SZ);
	if (c->size < 0 || (fd >= 0 && ioctl(fd, FIONREAD, &len) < 0))
		return -errno;
	if (len < 0 || (size_t)len > STDIO_PIPE_MAX)
		return -EFBIG;
	if (!len)
		return 0;
	in = fd_reopen(fd, O_RDONLY | O_NONBLOCK);
	if (in < 0)
		return in;
	if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) < 0)
		return -errno;
	copy_read = fds[0];
	copy_write = fds[1];
	if (fcntl(copy_write, F_SETPIPE_SZ, c->size) < 0)
		return -errno;
	if (tee(in, copy_write, (size_t)len, SPLICE_F_NONBLOCK) != len)
		return -EIO;
	return take_contents(copy_read, (size_t)len, c);
}

static bool travels(const struct stdio *s, unsigned int stream)
{
	return s->pipes[stream] >= 0 || s->has_lost_reader[stream];
}

static int pack_pipe(const struct stdio *s, unsigned int stream, struct packer *p)
{
	_cleanup_(pipe_contents_done) struct pipe_contents c = {0};
	int r;

	pack_u8(p, travels(s, stream));
	if (!travels(s, stream))
		return 0;
	r = copy_contents(s->pipes[stream], &c);
	if (r < 0)
		return r;
	pack_blob(p, s->pipe_keys[stream], STDIO_KEY_MAX);
	pack_u32(p, (uint32_t)c.size);
	pack_blob(p, c.data, c.len);
	return 0;
}

static int pack_extra(const struct stdio *s, struct packer *p)
{
	int r = 0;

	pack_u64(p, s->extra);
	for (unsigned int i = LINK_EXTRA; r >= 0 && i < LINK_STREAM_END; i++) {
		if (!stdio_has_pipe(s, i))
			continue;
		pack_u8(p, s->input_ended[i]);
		r = pack_pipe(s, i, p);
	}
	return r;
}

static int pack_tty(const struct stdio *s, struct packer *p)
{
	struct winsize ws;

	if (ioctl(s->master, TIOCGWINSZ, &ws) < 0)
		return -errno;
	pack_blob(p, s->tty_key, STDIO_KEY_MAX);
	pack_raw(p, &ws, sizeof(ws));
	pack_blob(p, fifo_data(&s->type_ahead), s->type_ahead.len);
	return 0;
}

int stdio_pack(const struct stdio *s, struct packer *p)
{
	int r = 0;

	pack_u32(p, STDIO_VERSION);
	for (int i = 0; i < 3; i++)
		pack_u8(p, (uint8_t)s->kinds[i]);
	pack_u8(p, s->err_to_out);
	pack_u8(p, s->input_ended[LINK_IN]);
	for (unsigned int i = 0; i < 3 && r >= 0; i++)
		r = pack_pipe(s, i, p);
	if (r >= 0 && stdio_has_tty(s))
		r = pack_tty(s, p);
	if (r >= 0)
		r = pack_extra(s, p);
	return r < 0 ? r : p->failed ? -ENOMEM : 0;
}

static bool is_open_output(const struct stdio *s, unsigned int stream)
{
	return travels(s, stream) && !link_is_input(stream);
}

int stdio_pack_pieces(const struct stdio *s, struct packer *p)
{
	for (unsigned int i = 0; i < LINK_STREAM_END; i++) {
		_cleanup_(pipe_contents_done) struct pipe_contents c = {0};
		int r;

		if (!is_open_output(s, i))
			continue;
		r = copy_contents(s->pipes[i], &c);
		if (r < 0)
			return r;
		pieces_pack(&c.pieces, 0, c.len, p);
	}
	return 0;
}

/* ---------------------------------------------------------------------------- destination */

static const char *unpack_key(struct unpacker *u)
{
	size_t len;
	const char *key = (const char *)unpack_blob(u, STDIO_KEY_MAX, &len);

	if (len != STDIO_KEY_MAX || !memchr(key, '\0', len))
		u->failed = true;
	return u->failed ? NULL : key;
}

static int fill_pipe(int fd, uint32_t size, const uint8_t *data, size_t len)
{
	_cleanup_fd_ int out = -1;

	if (size > STDIO_PIPE_MAX || len > size)
		return -EPROTO;
	if (fcntl(fd, F_SETPIPE_SZ, (int)size) < 0)
		return -errno;
	out = fd_reopen(fd, O_WRONLY | O_NONBLOCK);
	if (out < 0)
		return out;
	return fd_write_full(out, data, len);
}

/* The descriptors that criu puts into the job. */
struct inherited {
	struct engine_inherit list[STDIO_INHERIT_MAX];
	size_t count;
};

static struct engine_inherit *add_inherited(struct inherited *all, const char *key)
{
	if (all->count == STDIO_INHERIT_MAX)
		return NULL;
	all->list[all->count] = (struct engine_inherit){.key = key, .fd = -1};
	return &all->list[all->count++];
}

static int restore_pipe(struct stdio *s, unsigned int stream, struct unpacker *u, uid_t owner,
			struct inherited *all)
{
	struct engine_inherit *inherit;
	const uint8_t *data;
	uint32_t size;
	size_t len;
	int r;

	if (!unpack_bool(u))
		return 0;
	inherit = add_inherited(all, unpack_key(u));
	size = unpack_u32(u);
	data = unpack_blob(u, STDIO_PIPE_MAX, &len);
	if (u->failed || !inherit)
		return -EPROTO;
	r = stdio_make_pipe(s, stream, owner, &inherit->fd);
	if (r >= 0)
		r = fill_pipe(s->pipes[stream], size, data, len);
	if (r >= 0 && link_is_input(stream) && s->input_ended[stream])
		r = stdio_end_input(s, stream);
	return r;
}

static int restore_extra(struct stdio *s, struct unpacker *u, uid_t owner, struct inherited *all)
{
	int r = 0;

	s->extra = unpack_u64(u);
	for (unsigned int i = LINK_EXTRA; r >= 0 && i < LINK_STREAM_END; i++) {
		if (!stdio_has_pipe(s, i))
			continue;
		s->input_ended[i] = unpack_bool(u);
		r = restore_pipe(s, i, u, owner, all);
	}
	return r;
}

static int restore_tty(struct stdio *s, struct unpacker *u, const struct container *c, uid_t owner,
		       struct inherited *all)
{
	struct engine_inherit *inherit = add_inherited(all, unpack_key(u));
	const uint8_t *raw = unpack_raw(u, sizeof(struct winsize)), *typed;
	struct winsize ws;
	size_t len;
	int r;

	typed = unpack_blob(u, STDIO_PIPE_MAX, &len);
	if (u->failed || !inherit)
		return -EPROTO;
	memcpy(&ws, raw, sizeof(ws));
	r = terminal_open(s, c, owner);
	if (r < 0)
		return r;
	/* criu needs a separate open file, because it sets the job's file flags on it. */
	inherit->fd = terminal_reopen(s);
	if (inherit->fd < 0)
		return inherit->fd;
	if (ioctl(s->master, TIOCSWINSZ, &ws) < 0)
		return -errno;
	return fifo_put(&s->type_ahead, typed, len, STDIO_PIPE_MAX);
}

static int restore_streams(struct stdio *s, struct unpacker *u, const struct container *c,
			   uid_t owner, struct inherited *all)
{
	uint32_t version = unpack_u32(u);
	int r = 0;

	for (int i = 0; i < 3; i++) {
		uint8_t kind = unpack_u8(u);

		if (kind >= _STDIO_KIND_MAX)
			u->failed = true;
		s->kinds[i] = (enum stdio_kind)kind;
	}
	s->err_to_out = unpack_bool(u);
	s->input_ended[LINK_IN] = unpack_bool(u);
	if (u->failed || version < 1 || version > STDIO_VERSION)
		return -EPROTO;
	for (unsigned int i = 0; i < 3 && r >= 0; i++)
		r = restore_pipe(s, i, u, owner, all);
	if (r >= 0 && stdio_has_tty(s))
		r = restore_tty(s, u, c, owner, all);
	if (r >= 0 && version > 1)
		r = restore_extra(s, u, owner, all);
	return u->failed ? -EPROTO : r;
}

int stdio_restore(struct stdio *ret, struct unpacker *u, const struct container *c, uid_t owner,
		  struct engine_inherit *ret_inherit, size_t *ret_count, struct err *e)
{
	struct inherited all = {0};
	struct stdio s;
	int r;

	stdio_init(&s);
	r = restore_streams(&s, u, c, owner, &all);
	if (r < 0) {
		for (size_t i = 0; i < all.count; i++)
			fd_close(all.list[i].fd);
		stdio_done(&s);
		return err_sys(e, r, "cannot restore the job's standard input and output");
	}
	memcpy(ret_inherit, all.list, sizeof(all.list));
	*ret_count = all.count;
	*ret = s;
	return 0;
}

/* Empties a pipe of output and fills it again, with one write for each piece. */
static int refill_in_pieces(int fd, struct unpacker *u)
{
	_cleanup_(pipe_contents_done) struct pipe_contents c = {0};
	_cleanup_fd_ int out = -1;
	int waiting = 0, r = 0;

	if (ioctl(fd, FIONREAD, &waiting) < 0)
		return -errno;
	if (waiting > 0) {
		out = fd_reopen(fd, O_WRONLY | O_NONBLOCK);
		r = out < 0 ? out : take_contents(fd, (size_t)waiting, &c);
	}
	pieces_unpack(&c.pieces, 0, c.len, u);
	for (size_t at = 0, len; r >= 0 && at < c.len; at += len) {
		len = pieces_next_write(&c.pieces, at, c.len);
		r = fd_write_full(out, c.data + at, len);
	}
	return r;
}

int stdio_restore_pieces(const struct stdio *s, struct unpacker *u)
{
	int r = 0;

	for (unsigned int i = 0; r >= 0 && i < LINK_STREAM_END; i++)
		if (is_open_output(s, i))
			r = refill_in_pieces(s->pipes[i], u);
	return u->failed ? -EPROTO : r;
}
