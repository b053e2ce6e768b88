/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the streams that the job writes; see outputs.h. */
#include "cli/run/deputy/outputs.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>

#include "cli/run/deputy/relayed_output.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"

/* How long we keep standard error for our own last words, after the job has closed it. */
#define LAST_WORDS_MS 2000

struct outputs {
	const struct run_opts *opts;
	const struct voice *voice;
	struct user_io *io;
	struct user_descriptors *descriptors;
	struct endpoint *ep;

	struct ufd *to[LINK_STREAM_END];   /* by stream; NULL: it is no output of this job */
	bool is_unused[LINK_STREAM_END];   /* see Descriptor.unused */
	uint64_t flushed[LINK_STREAM_END]; /* by LINK_FLUSH */
	bool is_enlarged[LINK_STREAM_END];
	bool is_unwatched[LINK_STREAM_END]; /* only a write can tell whether it has a reader */
	struct ufd tty_out, extra[LINK_STREAM_END - LINK_EXTRA];
	struct ufd last_words;       /* standard error, which the job has closed … */
	int64_t last_words_until_ms; /* … and when we close it too; 0 = not pending */
	int64_t written_ms;
	int error;
};

struct outputs *outputs_new(const struct run_opts *opts, const struct voice *voice,
			    struct user_io *io, struct user_descriptors *descriptors,
			    struct endpoint *ep)
{
	struct outputs *o = malloc(sizeof(*o));

	if (!o)
		return NULL;
	*o = (struct outputs){.opts = opts,
			      .voice = voice,
			      .io = io,
			      .descriptors = descriptors,
			      .ep = ep,
			      .tty_out = term_ufd(&io->term, true),
			      .last_words = UFD_NULL};
	if (io->kind[1] == MOSIX__STDIO_KIND__STDIO_PIPE)
		o->to[LINK_OUT] = &io->std[1];
	if (io->kind[2] == MOSIX__STDIO_KIND__STDIO_PIPE && !io->err_to_out)
		o->to[LINK_ERR] = &io->std[2];
	if (term_exists(&io->term))
		o->to[LINK_TTY_OUT] = &o->tty_out;
	return o;
}

void outputs_free(struct outputs *o)
{
	free(o);
}

void outputs_add(struct outputs *o, const Mosix__Descriptor *from)
{
	const unsigned int stream = from->source;

	if (stream >= LINK_EXTRA) {
		o->to[stream] = &o->extra[stream - LINK_EXTRA];
		ufd_init(o->to[stream], user_descriptors_open_stream(from), true);
		endpoint_add_stream(o->ep, stream);
	}
	o->is_unused[stream] = from->unused;
}

void outputs_begin(struct outputs *o)
{
	for (unsigned int s = 0; s < endpoint_stream_end(o->ep); s++)
		if (outputs_fd(o, s) >= 0)
			relayed_output_begin(s, o->to[s]->fd);
}

int outputs_fd(const struct outputs *o, unsigned int stream)
{
	return o->to[stream] ? o->to[stream]->fd : -1;
}

uint64_t outputs_total_bytes(const struct outputs *o)
{
	uint64_t bytes = 0;

	for (unsigned int s = 0; s < endpoint_stream_end(o->ep); s++)
		if (o->to[s])
			bytes += endpoint_delivered_total(o->ep, s);
	return bytes;
}

int64_t outputs_written_ms(const struct outputs *o)
{
	return o->written_ms;
}

int outputs_error(const struct outputs *o)
{
	return o->error;
}

/* Returns how many bytes wait to be written, if @stream is an output. */
static size_t pending_output(const struct outputs *o, unsigned int stream)
{
	const uint8_t *data;

	return o->to[stream] ? endpoint_pending(o->ep, stream, &data) : 0;
}

bool outputs_are_idle(const struct outputs *o)
{
	for (unsigned int s = 0; s < endpoint_stream_end(o->ep); s++)
		if (pending_output(o, s))
			return false;
	return true;
}

bool outputs_are_delivered(const struct outputs *o)
{
	for (unsigned int s = 0; s < endpoint_stream_end(o->ep); s++)
		if (o->to[s] && !endpoint_is_closed(o->ep, s))
			return false;
	return true;
}

/* --------------------------------------------------------------------------------- closing */

/* Takes standard error from the job. We keep it for a moment: we may have something to say. */
static void release_stderr(struct outputs *o)
{
	/* Nobody waits for the end of a regular file. */
	if (!o->io->std[2].seekable) {
		o->last_words = o->io->std[2];
		o->last_words_until_ms = clock_ms() + LAST_WORDS_MS;
	}
	o->io->std[2] = UFD_NULL;
}

/* The reader of a pipe must see its end now, not when the job ends. */
static void close_output(struct outputs *o, unsigned int stream)
{
	relayed_output_end(stream, o->to[stream]->fd);
	if (stream == LINK_ERR || (stream == LINK_OUT && o->io->err_to_out))
		release_stderr(o);
	if (stream == LINK_TTY_OUT)
		o->tty_out = UFD_NULL;
	else
		ufd_close(o->to[stream]);
}

static void note_error(struct outputs *o, unsigned int stream, int r)
{
	char name[32];

	if (stream == LINK_OUT || stream == LINK_ERR)
		snprintf(name, sizeof(name), "standard %s",
			 stream == LINK_OUT ? "output" : "error");
	else
		snprintf(name, sizeof(name), "descriptor %d", o->to[stream]->fd);
	/* A terminal gives EIO after a hang-up. */
	if (r != -EPIPE && (r != -EIO || o->to[stream]->seekable) && stream != LINK_TTY_OUT) {
		voice_say(o->voice, "cannot write to %s: %s", name, strerror(-r));
		o->error =
			stream == LINK_ERR && !relayed_output_has_gone_early(stream) ? o->error : r;
	}
}

bool outputs_close_ended(struct outputs *o)
{
	bool any = false;

	for (unsigned int s = 0; s < endpoint_stream_end(o->ep); s++) {
		if (!o->to[s] || !endpoint_is_at_end(o->ep, s))
			continue;
		outputs_flush(o);
		/* NFS reports a full quota only when a descriptor is closed. */
		if (o->to[s]->seekable && close(dup(o->to[s]->fd)) < 0 && errno != EBADF)
			note_error(o, s, -errno);
		endpoint_end_delivered(o->ep, s);
		close_output(o, s);
		any = true;
	}
	if (o->last_words_until_ms && clock_ms() >= o->last_words_until_ms) {
		ufd_close(&o->last_words);
		o->last_words_until_ms = 0;
	}
	return any;
}

int64_t outputs_deadline_ms(const struct outputs *o)
{
	return o->last_words_until_ms;
}

/* --------------------------------------------------------------------------------- writing */

static void output_failed(struct outputs *o, unsigned int stream, int r)
{
	note_error(o, stream, r);
	endpoint_break(o->ep, stream);
	close_output(o, stream);
}

/* Writes one line without the CR that the job's terminal has added: ours adds it again. */
static ssize_t write_line(struct ufd *to, const uint8_t *data, size_t len)
{
	uint8_t line[PIPE_BUF];
	const uint8_t *end;
	ssize_t n;

	len = MIN(len, sizeof(line));
	end = memmem(memcpy(line, data, len), len, "\r\n", 2);
	if (!end)
		return ufd_write(to, data, MIN(len, sizeof(line) - 1));
	len = (size_t)(end - line);
	line[len++] = '\n';
	n = ufd_write(to, line, len);
	return n + (n == (ssize_t)len);
}

static ssize_t write_some(struct outputs *o, unsigned int stream, const uint8_t *data, size_t len)
{
	struct ufd *to = o->to[stream];

	if (endpoint_is_collected(o->ep, stream))
		return relayed_output_collect(stream, data, len);
	if (to->seekable)
		return relayed_output_continue(stream, to->fd, data, len);
	if (stream == LINK_TTY_OUT && o->opts->automatic && !o->io->term.raw)
		return write_line(to, data, len);
	return ufd_write(to, data, to->is_pipe ? endpoint_next_write(o->ep, stream) : len);
}

/*
 * Short writes fill a pipe's pages, but our joined ones may fill only half of each. The reader may
 * count on the whole size, and wait for the job's end before it reads.
 */
static void enlarge_if_full(struct outputs *o, unsigned int stream)
{
	const struct ufd *to = o->to[stream];
	int size, waiting;

	if (!to->is_pipe || o->is_enlarged[stream] || fd_poll(to->fd, POLLOUT, 0))
		return;
	size = fcntl(to->fd, F_GETPIPE_SZ);
	if (ioctl(to->fd, FIONREAD, &waiting) < 0 || waiting >= size)
		return;
	o->is_enlarged[stream] = true;
	(void)fcntl(to->fd, F_SETPIPE_SZ, 2 * (unsigned long)size);
}

struct pollfd outputs_want(struct outputs *o, unsigned int stream)
{
	const struct ufd *to = o->to[stream];

	if (pending_output(o, stream)) {
		enlarge_if_full(o, stream);
		return (struct pollfd){.fd = to->io_fd, .events = POLLOUT};
	}
	if (!to || o->is_unwatched[stream] || (!to->is_pipe && to->way != UFD_NOWAIT))
		return (struct pollfd){.fd = -1};
	return (struct pollfd){.fd = to->io_fd};
}

/* The job may poll its output, as tail -f does. But a named pipe can get a new reader. */
static void note_hang_up(struct outputs *o, unsigned int stream)
{
	const struct ufd *to = o->to[stream];
	const int events = fd_poll(to->fd, 0, 0);
	char first = '/';

	(void)!readlink(fd_link(to->fd).s, &first, 1);
	o->is_unwatched[stream] = events;
	if (first != '/' && events & (to->is_pipe ? POLLERR : POLLHUP))
		output_failed(o, stream, -EPIPE);
}

/* Writes the pending output: all at once, or to a pipe piece by piece while it has room. */
static int write_stream(struct outputs *o, unsigned int stream)
{
	struct ufd *to = o->to[stream];
	const uint8_t *data;
	size_t len;
	const int r = stream == LINK_OUT ? output_file_prepare_write(o->descriptors->output) : 0;

	if (r < 0) {
		output_failed(o, stream, r);
		return 0;
	}
	if (o->is_unused[stream] && pending_output(o, stream))
		return -EMFILE;
	while ((len = endpoint_pending(o->ep, stream, &data)) > 0) {
		const ssize_t n = write_some(o, stream, data, len);

		if (n < 0 && n != -EAGAIN)
			output_failed(o, stream, (int)n);
		if (n <= 0)
			break;
		endpoint_delivered(o->ep, stream, (size_t)n);
		o->written_ms = clock_ms();
		if (!to->seekable && (!to->is_pipe || to->way == UFD_SMALL))
			break;
	}
	return 0;
}

/* The guest lets a write to a relayed file go early only if no other output is ahead of it. */
static int write_pending(struct outputs *o, unsigned int stream)
{
	for (unsigned int s = 0; !o->to[stream]->seekable && s < endpoint_stream_end(o->ep); s++)
		if (pending_output(o, s) && o->to[s]->seekable)
			(void)write_stream(o, s); /* in its own turn it fails again */
	return write_stream(o, stream);
}

int outputs_serve(struct outputs *o, unsigned int stream)
{
	if (pending_output(o, stream))
		return write_pending(o, stream);
	if (outputs_fd(o, stream) >= 0)
		note_hang_up(o, stream);
	return 0;
}

void outputs_flush(struct outputs *o)
{
	for (unsigned int s = 0; s < endpoint_stream_end(o->ep); s++) {
		size_t len;

		while ((len = pending_output(o, s)) > 0) {
			struct pollfd p = outputs_want(o, s);

			if (poll(&p, 1, 0) <= 0)
				break;
			(void)write_pending(o, s); /* after the next poll() it fails again */
			if (pending_output(o, s) == len)
				break;
		}
	}
}

/* ------------------------------------------------------- what precedes a call of the job */

void outputs_note_flush(struct outputs *o, unsigned int stream, uint64_t offset)
{
	o->flushed[stream] = offset;
}

const uint64_t *outputs_flushed(const struct outputs *o)
{
	return o->flushed;
}

bool outputs_is_behind(const struct outputs *o, unsigned int stream, const uint64_t *offsets)
{
	return o->to[stream] && !endpoint_is_closed(o->ep, stream) &&
	       endpoint_delivered_total(o->ep, stream) < offsets[stream];
}

bool outputs_can_catch_up(struct outputs *o)
{
	for (unsigned int s = 0; s < endpoint_stream_end(o->ep); s++)
		if (outputs_is_behind(o, s, o->flushed) &&
		    (!pending_output(o, s) || fd_poll(outputs_want(o, s).fd, POLLOUT, 0)))
			return true;
	return false;
}

/* --------------------------------------------------- a file that the job has opened itself */

void outputs_note_offset(struct outputs *o, uint64_t offset)
{
	if (offset <= INT64_MAX) {
		output_file_note_offset(o->descriptors->output, (off_t)offset);
		return;
	}
	o->error = -(int)MIN(-offset, INT_MAX);
	voice_say(o->voice, "cannot write to standard output: %s", strerror(-o->error));
}

void outputs_give_back(struct outputs *o)
{
	if (output_file_give_back(steal_ptr(o->descriptors->output)))
		return;
	o->error = -EBUSY;
	voice_say(o->voice,
		  "another process wrote to standard output while the job ran, and the job may "
		  "have overwritten that; use >> or mosix-run --pipe-output");
}
