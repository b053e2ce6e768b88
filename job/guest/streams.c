/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries the job's input and output; see streams.h. */
#include "job/guest/streams.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"
#include "job/container/pipe_pieces.h"
#include "job/container/terminal.h"
#include "job/guest/event_loop.h"
#include "job/guest/turns.h"

#define READ_SIZE (64u << 10)
/* Frames wait in the endpoint while a channel has this many bytes queued. */
#define PATH_QUEUE (128u << 10)
/* No event says that the job has read some input, so we look, ever more rarely while it does not.
 */
#define UNREAD_FIRST_SECONDS 0.001
#define UNREAD_LAST_SECONDS 0.25
/* A job that has read a whole window reads in bulk, and gets one acknowledgement for this much. */
#define BULK_ACK_BYTES (LINK_WINDOW / 2)
#define SIGNAL_TRIES 5000
#define SIGNAL_USEC 200

struct input {
	bool write_waits; /* the job's pipe or terminal takes no more now */
	bool has_unread;  /* the job's pipe may hold some */
	uint64_t unread;  /* that many bytes at the last look */
	uint64_t acked;   /* bytes that the job had read when the link could last say so */
	uint64_t limit;   /* see streams_limit_input() */
	bool is_wanted;   /* the deputy has yet to answer a LINK_WANT */
	bool is_open;     /* it may have got LINK_WANT_ALL, or a LINK_WANT on an earlier node */
};

struct streams {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	const struct streams_handlers *handlers;
	void *arg;

	ProtobufCBinaryData first_input; /* until streams_create() */
	struct stdio stdio;
	ev_io pipe_io[LINK_STREAM_END], tty_io;
	struct input inputs[LINK_STREAM_END];
	bool has_turn[LINK_STREAM_END]; /* an output that we read until it is empty */
	ev_timer unread_timer;
	ev_timer ack_timer;                   /* runs while acknowledgements are held */
	bool acks_are_due;                    /* it has expired in this turn */
	uint64_t input_skip[LINK_STREAM_END]; /* bytes that the job got before its checkpoint */
	bool ended;                           /* init is gone; only remaining output is relayed */

	/* One bit for each result that is to come, the next one lowest: it is for a relayed file.
	 */
	uint64_t file_results;
	unsigned int result_count;

	uint64_t flushed[LINK_STREAM_END]; /* the last call waits for this much of each output */
	uint64_t last_post;                /* the number of that control message */
	bool has_begun;                    /* LINK_BEGIN has come */
	bool has_signalled; /* since the last result, which must not overtake that signal */
	bool must_tell;     /* the deputy must get all control messages before the job's end */

	struct endpoint *ep;
	struct lane *lane;
	uint64_t lane_mark;  /* when the path was last filled */
	bool path_up;        /* the job link has a path (LinkUp) */
	struct chan *direct; /* that path, unless it leads through the daemon */
	ev_io direct_io;
};

static bool is_input_pipe(const struct streams *s, unsigned int stream)
{
	return link_is_input(stream) && stdio_has_pipe(&s->stdio, stream);
}

static bool is_output_pipe(const struct streams *s, unsigned int stream)
{
	return !link_is_input(stream) && stdio_has_pipe(&s->stdio, stream);
}

/* --------------------------------------------------------------------------------- input */

static int input_fd(const struct streams *s, unsigned int stream)
{
	if (stream == LINK_TTY_IN)
		return s->stdio.master;
	return s->stdio.input_ended[stream] ? -1 : s->stdio.pipes[stream];
}

static void close_input(struct streams *s, unsigned int stream)
{
	endpoint_break_unread(s->ep, stream, stdio_unread(&s->stdio, stream));
	watch_close(&s->pipe_io[stream], &s->stdio.pipes[stream]);
}

/*
 * Writes input that was typed before a move and did not fit back into the terminal; it must precede
 * new input. Returns true when none is left.
 */
static bool flush_typed_ahead(struct streams *s)
{
	struct fifo *f = &s->stdio.type_ahead;
	ssize_t n;

	while (f->len) {
		n = write(s->stdio.master, fifo_data(f), f->len);
		if (n <= 0)
			return false;
		fifo_drop(f, (size_t)n);
	}
	return true;
}

/*
 * Drops input that a restored job read before its checkpoint, because the deputy sends it from the
 * start again. Returns false while more has to be skipped.
 */
static bool skip_input(struct streams *s, unsigned int stream)
{
	uint64_t *skip = &s->input_skip[stream];
	const uint8_t *data;
	size_t len;

	while (*skip && (len = endpoint_pending(s->ep, stream, &data)) > 0) {
		len = len < *skip ? len : (size_t)*skip;
		endpoint_delivered(s->ep, stream, len);
		*skip -= len;
	}
	/*
	 * The input ends too early. The job would take that for its true end and give a wrong
	 * result, so kill it.
	 */
	if (*skip && s->copy->init && endpoint_is_at_end(s->ep, stream))
		(void)cgroup_kill(s->copy->cgroup, 0);
	return !*skip;
}

/* Lets the link acknowledge only what the job has read: the deputy leaves the rest to others. */
static void note_unread(struct streams *s, unsigned int stream)
{
	const uint64_t unread = stdio_unread(&s->stdio, stream);
	struct input *in = &s->inputs[stream];

	endpoint_set_unread(s->ep, stream, unread);
	in->has_unread = unread > 0;
	if (unread && unread != in->unread) {
		s->unread_timer.repeat = UNREAD_FIRST_SECONDS;
		ev_timer_again(event_loop, &s->unread_timer);
	}
	in->unread = unread;
}

/* The user's pipe may be full, so no further write would show that the job has read or closed. */
static void watch_unread(struct streams *s, unsigned int stream)
{
	const int fd = input_fd(s, stream);
	const int events =
		fd < 0 || s->inputs[stream].write_waits ? POLLOUT : fd_poll(fd, POLLOUT, 0);

	if (events & POLLERR)
		close_input(s, stream);
	else if (!(events & POLLOUT))
		s->inputs[stream].write_waits = true;
	note_unread(s, stream);
}

/* streams_before_wait() follows, and looks. */
static void unread_event(struct ev_loop *loop, ev_timer *w, int revents)
{
	w->repeat = MIN(w->repeat * 1.5, UNREAD_LAST_SECONDS);
}

static void release_acks(struct streams *s, unsigned int stream)
{
	struct input *in = &s->inputs[stream];

	in->acked = endpoint_delivered_total(s->ep, stream) - in->unread;
	endpoint_hold_acks(s->ep, stream, false);
}

static void ack_event(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct streams *s = w->data;

	s->acks_are_due = true;
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		if (is_input_pipe(s, i))
			release_acks(s, i);
}

/* Each acknowledgement costs the deputy a dozen calls. It can wait while the job has input left. */
static void batch_acks(struct streams *s, unsigned int stream)
{
	const struct input *in = &s->inputs[stream];
	const uint64_t taken = endpoint_delivered_total(s->ep, stream) - in->unread;

	if (!s->direct || s->acks_are_due || !in->has_unread || taken < LINK_WINDOW ||
	    taken == in->acked || taken - in->acked >= BULK_ACK_BYTES) {
		release_acks(s, stream);
		return;
	}
	endpoint_hold_acks(s->ep, stream, true);
	if (!ev_is_active(&s->ack_timer)) {
		ev_timer_set(&s->ack_timer, UNREAD_FIRST_SECONDS, 0);
		ev_timer_start(event_loop, &s->ack_timer);
	}
}

static bool has_interrupt_key(int terminal, const uint8_t *keys, size_t len)
{
	struct termios m;

	return tcgetattr(terminal, &m) == 0 && m.c_lflag & ISIG &&
	       m.c_cc[VINTR] != _POSIX_VDISABLE && memchr(keys, m.c_cc[VINTR], len);
}

static void write_input(struct streams *s, unsigned int stream)
{
	struct input *in = &s->inputs[stream];
	const bool is_pipe = stream != LINK_TTY_IN;
	int fd = input_fd(s, stream);
	const uint8_t *data;
	size_t len;
	ssize_t n;

	if (!skip_input(s, stream))
		return;
	in->write_waits = !is_pipe && fd >= 0 && !flush_typed_ahead(s);
	while (!in->write_waits && (len = endpoint_pending(s->ep, stream, &data)) > 0 &&
	       streams_input_total(s, stream) < in->limit) {
		len = MIN(len, in->limit - streams_input_total(s, stream));
		if (!is_pipe && has_interrupt_key(fd, data, len))
			s->handlers->on_interrupt_key(s->arg);
		n = fd < 0 ? -1 : write(fd, data, len);
		in->has_unread |= n > 0 && is_pipe;
		in->is_wanted &= n <= 0;
		if (n > 0)
			endpoint_delivered(s->ep, stream, (size_t)n);
		if (n > 0 || (fd >= 0 && (errno == EAGAIN || errno == EINTR)))
			in->write_waits = n < (ssize_t)len;
		else
			close_input(s, stream);
	}
}

static void give_input(struct streams *s, unsigned int stream)
{
	write_input(s, stream);
	if (s->input_skip[stream] || !endpoint_is_at_end(s->ep, stream))
		return;
	for (unsigned int i = stream + 1; i < endpoint_stream_end(s->ep); i++)
		if (is_input_pipe(s, i))
			write_input(s, i);
	if (stream != LINK_TTY_IN && input_fd(s, stream) >= 0) {
		watch_io(&s->pipe_io[stream], -1, 0);
		(void)stdio_end_input(&s->stdio, stream);
	}
	endpoint_end_delivered(s->ep, stream);
}

static void give_pipe_inputs(struct streams *s)
{
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		if (is_input_pipe(s, i)) {
			give_input(s, i);
			if (s->inputs[i].has_unread)
				note_unread(s, i);
		}
}

static void give_inputs(struct streams *s)
{
	bool any_unread = false;

	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++) {
		if (!link_is_input(i))
			continue;
		give_input(s, i);
		/* The tether lifts a limit only in a pass after the job's last read. */
		any_unread |= s->inputs[i].has_unread && s->inputs[i].limit != UINT64_MAX;
		if (s->inputs[i].has_unread)
			watch_unread(s, i);
		batch_acks(s, i);
		any_unread |= s->inputs[i].has_unread;
	}
	s->acks_are_due = false;
	if (!any_unread)
		ev_timer_stop(event_loop, &s->unread_timer);
}

/* -------------------------------------------------------------------------------- output */

static size_t output_room(const struct streams *s, unsigned int stream)
{
	size_t space = endpoint_space(s->ep, stream);

	return space < READ_SIZE ? space : READ_SIZE;
}

static bool has_room_for_piece(const struct streams *s, unsigned int stream)
{
	return endpoint_space(s->ep, stream) >= PIPE_BUF;
}

/* Returns POLLIN if the job has written to its pipe, and POLLHUP if it has closed that. */
static int look_at_pipe(const struct streams *s, unsigned int stream)
{
	if (!is_output_pipe(s, stream) || s->stdio.pipes[stream] < 0)
		return 0;
	return fd_poll(s->stdio.pipes[stream], POLLIN, 0);
}

static int watch_pipe(const struct streams *s, unsigned int stream)
{
	return turns_watch(s->stdio.pipes[stream], EPOLLIN, (struct turn){.stream = stream});
}

static void take_pipe(struct streams *s, unsigned int stream)
{
	static uint8_t buf[READ_SIZE];
	bool more = true;

	for (size_t total = 0; more && total < READ_SIZE && has_room_for_piece(s, stream);) {
		const ssize_t n =
			pipe_read_piece(s->stdio.pipes[stream], buf, output_room(s, stream), &more);

		if (n == -EAGAIN)
			break;
		/* End of file, or no memory: a closed pipe is better for the job than lost bytes.
		 */
		if (n <= 0 || endpoint_put(s->ep, stream, buf, (size_t)n) < 0) {
			watch_close(&s->pipe_io[stream], &s->stdio.pipes[stream]);
			endpoint_put_eof(s->ep, stream);
			return;
		}
		total += (size_t)n;
	}
	if (more || !s->has_turn[stream])
		return;
	s->has_turn[stream] = false;
	/* The end gets a turn of its own, behind what the job has written to other pipes. */
	if (look_at_pipe(s, stream) & POLLHUP)
		(void)watch_pipe(s, stream);
}

static void take_pipes(struct streams *s)
{
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		if (look_at_pipe(s, i))
			take_pipe(s, i);
}

/*
 * Reads the terminal's output once, if there is room. Returns false if there was nothing to read.
 */
static bool take_tty(struct streams *s)
{
	bool gone = endpoint_is_broken(s->ep, LINK_TTY_OUT);
	size_t len = gone ? READ_SIZE : output_room(s, LINK_TTY_OUT);
	static uint8_t buf[READ_SIZE];
	ssize_t n;

	if (!len)
		return true;
	n = read(s->stdio.master, buf, len);
	s->has_turn[LINK_TTY_OUT] &= n > 0;
	if (n <= 0)
		return false;
	/* Discard the output if its reader is gone: a terminal still accepts writes then. */
	if (!gone && endpoint_put(s->ep, LINK_TTY_OUT, buf, (size_t)n) < 0)
		log_err("Job %s: out of memory, terminal output is lost",
			jobid_str(s->copy->job).s);
	return true;
}

static void pipe_event(struct ev_loop *loop, ev_io *w, int revents)
{
	struct streams *s = w->data;
	const unsigned int stream = (unsigned int)(w - s->pipe_io);

	if (!job_copy_is_running(s->copy))
		return;
	if (!link_is_input(stream))
		take_pipe(s, stream);
	else if (revents & EV_READ && fd_poll(w->fd, POLLOUT, 0) & POLLERR)
		close_input(s, stream);
}

static void tty_event(struct ev_loop *loop, ev_io *w, int revents)
{
	struct streams *s = w->data;

	if (revents & EV_READ && job_copy_is_running(s->copy))
		(void)take_tty(s);
}

void streams_end(struct streams *s)
{
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		if (is_input_pipe(s, i))
			close_input(s, i);
	if (stdio_has_tty(&s->stdio))
		endpoint_break(s->ep, LINK_TTY_IN);
	s->ended = true;
}

void streams_return_keys(struct streams *s)
{
	struct fifo *keys = &s->stdio.type_ahead;
	size_t len;
	bool cut;

	if (s->stdio.slave < 0 || terminal_take_input(&s->stdio) < 0)
		return;
	len = MIN(keys->len, LINK_KEYS_MAX);
	cut = len < keys->len;
	do {
		const size_t part = MIN(len, ENDPOINT_CONTROL_DATA);

		if (endpoint_control_put(s->ep, LINK_KEYS, cut || part < len,
					 part ? fifo_data(keys) : NULL, part) < 0)
			break;
		fifo_drop(keys, part);
		len -= part;
	} while (len);
	s->must_tell = true;
	fifo_clear(keys);
}

static void take_all_of_tty(struct streams *s)
{
	while (s->stdio.master >= 0 && output_room(s, LINK_TTY_OUT) && take_tty(s))
		;
}

void streams_take_tty(struct streams *s)
{
	if (job_copy_is_running(s->copy))
		take_all_of_tty(s);
}

void streams_hurry(struct streams *s)
{
	streams_take_tty(s);
	endpoint_hurry(s->ep);
}

void streams_take_output(struct streams *s)
{
	take_all_of_tty(s);
	take_pipes(s);
	endpoint_hurry(s->ep);
}

void streams_take_turn(struct streams *s, unsigned int stream)
{
	s->has_turn[stream] = true;
	if (stream == LINK_TTY_OUT)
		take_all_of_tty(s);
	else if (s->stdio.pipes[stream] >= 0)
		take_pipe(s, stream);
}

/* Returns how far the job has written. The end of a pipe counts as a byte until it is delivered. */
static uint64_t find_end(const struct streams *s, unsigned int stream)
{
	const uint64_t put = endpoint_put_total(s->ep, stream);
	const int events = look_at_pipe(s, stream);

	if (is_output_pipe(s, stream) && s->stdio.pipes[stream] < 0)
		return put + !endpoint_is_finished(s->ep, stream);
	return put + (events & POLLIN ? stdio_unread(&s->stdio, stream) : 0) + !!(events & POLLHUP);
}

void streams_mark_output(const struct streams *s, struct output_mark *ret)
{
	*ret = (struct output_mark){0};
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		if (is_output_pipe(s, i))
			ret->offsets[i] = find_end(s, i);
	ret->offsets[LINK_CONTROL] = s->last_post;
	/* A terminal does not tell how much it holds, but it is less than a window. */
	ret->offsets[LINK_TTY_OUT] = endpoint_put_total(s->ep, LINK_TTY_OUT) + LINK_WINDOW;
}

void streams_mark_turns(const struct streams *s, unsigned int next, struct output_mark *ret)
{
	*ret = (struct output_mark){0};
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++) {
		if (i == next || (!is_output_pipe(s, i) && i != LINK_TTY_OUT))
			continue;
		ret->offsets[i] =
			s->stdio.pipes[i] < 0 ? find_end(s, i) : endpoint_put_total(s->ep, i);
		if (s->has_turn[i])
			ret->offsets[i] += stdio_unread(&s->stdio, i);
	}
	/* A new path would carry the stream ahead of an earlier post. */
	if (next != LINK_CONTROL && endpoint_put_total(s->ep, next) >= s->flushed[next])
		ret->offsets[LINK_CONTROL] = s->last_post;
}

bool streams_has_only_end(const struct streams *s, unsigned int stream)
{
	return look_at_pipe(s, stream) == POLLHUP;
}

uint64_t streams_bytes_before(const struct streams *s, const struct output_mark *mark)
{
	const uint64_t post = MIN(mark->offsets[LINK_CONTROL], s->last_post);
	uint64_t bytes = post - MIN(post, endpoint_control_done_total(s->ep));

	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++) {
		uint64_t end = mark->offsets[i];

		if (i == LINK_CONTROL || !end || link_is_input(i) || endpoint_is_broken(s->ep, i))
			continue;
		if (end > endpoint_put_total(s->ep, i))
			end = MIN(end, find_end(s, i));
		bytes += end - MIN(end, endpoint_taken(s->ep, i));
	}
	return bytes;
}

/* Drains and closes the terminal. No writer is left, so an empty read means its end. */
static void end_tty(struct streams *s)
{
	take_all_of_tty(s);
	if (output_room(s, LINK_TTY_OUT) || endpoint_is_broken(s->ep, LINK_TTY_OUT)) {
		endpoint_put_eof(s->ep, LINK_TTY_OUT);
		watch_close(&s->tty_io, &s->stdio.master);
		s->stdio.slave = fd_close(s->stdio.slave);
	}
}

bool streams_has_output(const struct streams *s)
{
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		if (is_output_pipe(s, i) &&
		    (stdio_unread(&s->stdio, i) || !endpoint_is_flushed(s->ep, i)))
			return true;
	return false;
}

bool streams_is_idle(const struct streams *s, unsigned int stream)
{
	return endpoint_is_flushed(s->ep, stream) && !endpoint_is_broken(s->ep, stream) &&
	       !stdio_unread(&s->stdio, stream);
}

bool streams_is_flushed(const struct streams *s)
{
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		if (is_output_pipe(s, i) &&
		    !(s->stdio.pipes[i] < 0 ? endpoint_is_finished : endpoint_is_flushed)(s->ep, i))
			return false;
	return true;
}

bool streams_is_finished(const struct streams *s)
{
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++) {
		/* The deputy must learn how much the job read, to rewind the user's file. */
		if (is_input_pipe(s, i) && !endpoint_is_break_acked(s->ep, i))
			return false;
		if (is_output_pipe(s, i) && !endpoint_is_finished(s->ep, i))
			return false;
	}
	if (s->must_tell && !endpoint_control_is_finished(s->ep))
		return false;
	return !stdio_has_tty(&s->stdio) || endpoint_is_finished(s->ep, LINK_TTY_OUT);
}

/* ------------------------------------------------------------------------------- control */

void streams_tell_deputy(struct streams *s, enum link_kind kind, int arg)
{
	if (kind == LINK_STOPPED && job_copy_is_running(s->copy))
		streams_take_output(s);
	if (endpoint_control_put(s->ep, kind, (uint16_t)arg, NULL, 0) < 0)
		log_warn("Job %s: cannot tell its deputy of a change in its first process",
			 jobid_str(s->copy->job).s);
}

void streams_tell_offset(struct streams *s, unsigned int stream, uint64_t offset)
{
	uint8_t body[sizeof(offset)];

	if (stream >= endpoint_stream_end(s->ep) || !stdio_has_pipe(&s->stdio, stream))
		return;
	le_put(body, offset, sizeof(body));
	s->must_tell = true;
	if (endpoint_control_put(s->ep, LINK_OFFSET, (uint16_t)stream, body, sizeof(body)) < 0)
		log_warn("Job %s: cannot tell its deputy how far it has come in a file",
			 jobid_str(s->copy->job).s);
}

int streams_flush(struct streams *s)
{
	int r = 0;

	streams_take_tty(s);
	for (unsigned int i = 0; r == 0 && i < endpoint_stream_end(s->ep); i++) {
		uint8_t body[sizeof(uint64_t)];
		uint64_t end;

		if (!is_output_pipe(s, i) && i != LINK_TTY_OUT)
			continue;
		end = s->flushed[i] = find_end(s, i);
		le_put(body, end, sizeof(body));
		if (!endpoint_is_broken(s->ep, i) && end > endpoint_taken(s->ep, i))
			r = endpoint_control_put(s->ep, LINK_FLUSH, (uint16_t)i, body,
						 sizeof(body));
	}
	return r;
}

int streams_want(struct streams *s, unsigned int stream, uint32_t count)
{
	uint8_t body[LINK_WANT_SIZE];
	const uint8_t *data;

	if (endpoint_is_closed(s->ep, stream) ||
	    (count != LINK_WANT_ALL &&
	     (endpoint_pending(s->ep, stream, &data) || stdio_unread(&s->stdio, stream))))
		return 0;
	s->inputs[stream].is_wanted = true;
	s->inputs[stream].is_open |= count == LINK_WANT_ALL;
	le_put(body, endpoint_delivered_total(s->ep, stream), sizeof(uint64_t));
	le_put(body + sizeof(uint64_t), count, sizeof(count));
	return endpoint_control_put(s->ep, LINK_WANT, (uint16_t)stream, body, sizeof(body));
}

uint64_t streams_input_total(const struct streams *s, unsigned int stream)
{
	return endpoint_delivered_total(s->ep, stream);
}

uint64_t streams_input_position(const struct streams *s, unsigned int stream)
{
	const uint64_t total = streams_input_total(s, stream);

	return total - MIN(total, stdio_unread(&s->stdio, stream));
}

void streams_limit_input(struct streams *s, unsigned int stream, uint64_t end)
{
	s->inputs[stream].limit = end;
	if (job_copy_is_running(s->copy))
		give_input(s, stream);
}

bool streams_withholds_input(const struct streams *s, unsigned int stream)
{
	return endpoint_pending(s->ep, stream, &(const uint8_t *){nullptr}) &&
	       streams_input_total(s, stream) >= s->inputs[stream].limit;
}

bool streams_drop_input(struct streams *s, unsigned int stream, uint64_t position)
{
	const uint64_t end = MIN(position, streams_input_total(s, stream));
	_cleanup_fd_ int reader = -1;
	static uint8_t buf[READ_SIZE];

	s->input_skip[stream] = position - end;
	/* A job that writes to its own input moves the position back, and must not keep us here. */
	for (uint64_t at = streams_input_position(s, stream); at < end;) {
		ssize_t n;

		if (reader < 0)
			reader = fd_reopen(s->stdio.pipes[stream], O_RDONLY | O_NONBLOCK);
		n = read(reader, buf, MIN(end - at, sizeof(buf)));
		if (n <= 0)
			return false;
		at = MAX(at + (uint64_t)n, streams_input_position(s, stream));
	}
	return true;
}

bool streams_is_wanted(const struct streams *s, unsigned int stream)
{
	return s->inputs[stream].is_wanted;
}

uint64_t streams_find_settled(const struct streams *s)
{
	uint64_t settled = 0;
	const uint8_t *data;

	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		if (is_input_pipe(s, i) && !s->inputs[i].is_wanted && !s->inputs[i].is_open &&
		    !endpoint_pending(s->ep, i, &data) && !stdio_unread(&s->stdio, i))
			settled |= link_output_bit(i);
	return settled;
}

void streams_note_settled(struct streams *s, uint64_t settled)
{
	for (unsigned int i = 0; i < LINK_STREAM_END; i++)
		s->inputs[i].is_open = !(settled & link_output_bit(i));
}

/* Passes on the result @r of sending a message, which the deputy will answer unless it failed. */
static int expect_result(struct streams *s, int r, bool is_for_file)
{
	if (r >= 0)
		s->file_results |= (uint64_t)is_for_file << s->result_count++;
	return r;
}

static int send_call(struct streams *s, enum link_call call, const uint64_t args[LINK_CALL_WORDS])
{
	uint8_t body[LINK_CALL_WORDS * sizeof(uint64_t)];
	const int r = streams_flush(s);

	s->must_tell = true;
	for (size_t i = 0; i < LINK_CALL_WORDS; i++)
		le_put(body + i * sizeof(uint64_t), args[i], sizeof(uint64_t));
	return r < 0 ? r
		     : endpoint_control_put(s->ep, LINK_CALL, (uint16_t)call, body, sizeof(body));
}

int streams_call(struct streams *s, enum link_call call, const uint64_t args[LINK_CALL_WORDS])
{
	const int r = send_call(s, call, args);

	if (call != LINK_CALL_POST)
		return expect_result(s, r, false);
	s->last_post = endpoint_control_put_total(s->ep);
	return r;
}

int streams_call_for_file(struct streams *s, enum link_call call,
			  const uint64_t args[LINK_CALL_WORDS])
{
	return expect_result(s, send_call(s, call, args), true);
}

int streams_put(struct streams *s, unsigned int stream, const void *data, size_t len)
{
	if (s->stdio.pipes[stream] < 0)
		return -EIO;
	return endpoint_put(s->ep, stream, data, len);
}

bool streams_is_posting(const struct streams *s)
{
	return endpoint_control_done_total(s->ep) < s->last_post;
}

static bool has_other_output(const struct streams *s, unsigned int stream)
{
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		if (i != stream && (is_output_pipe(s, i) || i == LINK_TTY_OUT) &&
		    !endpoint_is_broken(s->ep, i) && find_end(s, i) > endpoint_taken(s->ep, i))
			return true;
	return streams_is_posting(s);
}

bool streams_put_early(struct streams *s, unsigned int stream, const void *data, size_t len)
{
	streams_take_tty(s);
	return len <= endpoint_space(s->ep, stream) && !has_other_output(s, stream) &&
	       endpoint_put_write(s->ep, stream, data, len) == 0;
}

void streams_begin_file(struct streams *s, unsigned int stream)
{
	endpoint_begin_writes(s->ep, stream);
}

int streams_ask_kill(struct streams *s, uint32_t pid, uint16_t sig)
{
	uint8_t body[sizeof(pid)];

	if (sig && streams_flush(s) < 0)
		return -ENOBUFS;
	le_put(body, pid, sizeof(body));
	return expect_result(s, endpoint_control_put(s->ep, LINK_KILL, sig, body, sizeof(body)),
			     false);
}

static void take_result(struct streams *s, int64_t result)
{
	const bool is_for_file = s->file_results & 1;

	s->file_results >>= 1;
	s->result_count -= s->result_count > 0;
	(is_for_file ? s->handlers->on_file_result : s->handlers->on_result)(s->arg, result);
}

bool streams_take_file_results(struct streams *s)
{
	struct link_frame f;

	while (endpoint_control_next(s->ep, &f)) {
		if (f.kind != LINK_RESULT || !(s->file_results & 1))
			return false;
		take_result(s, (int64_t)le_get64(f.data));
		endpoint_control_done(s->ep);
	}
	return true;
}

int streams_tell_descendant(struct streams *s, uint32_t pid)
{
	uint8_t body[sizeof(pid)];

	le_put(body, pid, sizeof(body));
	return endpoint_control_put(s->ep, LINK_DESCENDANT, 0, body, sizeof(body));
}

/* mosix-init runs from the moment when it is told of a signal until it has sent that. */
void streams_await_signal(struct streams *s)
{
	struct proc_stat st;

	for (int i = 0; i < SIGNAL_TRIES && proc_stat(s->copy->init, &st) == 0 && st.state == 'R';
	     i++)
		usleep(SIGNAL_USEC);
	s->has_signalled = false;
}

void streams_take_messages(struct streams *s)
{
	struct link_frame f;

	while (job_copy_is_running(s->copy) && endpoint_control_next(s->ep, &f)) {
		give_pipe_inputs(s);
		if (f.kind == LINK_RESULT && s->has_signalled)
			streams_await_signal(s);
		s->has_signalled |= f.kind == LINK_SIGNAL;
		s->has_begun |= f.kind == LINK_BEGIN;
		if (f.kind == LINK_SIGNAL)
			s->handlers->on_signal(s->arg, f.arg & (uint16_t)~LINK_SIGNAL_GROUP,
					       f.arg & LINK_SIGNAL_GROUP);
		else if (f.kind == LINK_CONT &&
			 (!f.arg || s->copy->stopped || s->copy->stops_for_deputy))
			s->handlers->on_signal(s->arg, SIGCONT, true);
		else if (f.kind == LINK_KILLED)
			take_result(s, -(int64_t)f.arg);
		else if (f.kind == LINK_RESULT)
			take_result(s, (int64_t)le_get64(f.data));
		else if (f.kind == LINK_WINSIZE && f.arg == LINK_PARENT_ENDED)
			s->handlers->on_parent_ended();
		else if (f.kind == LINK_GROUND)
			s->handlers->on_ground(s->arg, f.arg);
		else if (f.kind == LINK_WINSIZE && s->stdio.master >= 0)
			(void)ioctl(s->stdio.master, TIOCSWINSZ, f.data);
		else if (f.kind == LINK_TERMIOS && s->stdio.slave >= 0)
			(void)tcsetattr(s->stdio.slave, TCSANOW, (const struct termios *)f.data);
		endpoint_control_done(s->ep);
	}
}

/* ---------------------------------------------------------------------------------- path */

void streams_link_down(struct streams *s)
{
	ev_io_stop(event_loop, &s->direct_io);
	s->direct = chan_free(s->direct);
	s->path_up = false;
	endpoint_path_down(s->ep);
	lane_path_down(s->lane);
}

void streams_link_up(struct streams *s, const Mosix__LinkUp *m, int fd)
{
	struct stream *stream;

	streams_link_down(s);
	if (m->direct && (fd < 0 || stream_new_plain(&stream, fd) < 0 ||
			  chan_new(&s->direct, stream, LINK_BODY_MAX, 2 * PATH_QUEUE) < 0)) {
		log_err("Job %s: no path to its deputy: out of descriptors or memory",
			jobid_str(s->copy->job).s);
		return;
	}
	s->path_up = true;
	endpoint_path_up(s->ep);
	lane_path_up(s->lane);
}

bool streams_has_begun(const struct streams *s)
{
	return s->has_begun;
}

static void take_frame(struct streams *s, const struct chan_frame *f)
{
	struct link_frame lf;
	uint64_t job;
	uint32_t gen;
	int r;

	if (!s->path_up)
		return;
	r = link_frame_unpack(f->body, f->len, &job, &gen, &lf);
	if (r >= 0 && (job != s->copy->job || gen != s->copy->gen))
		return;
	if (r >= 0)
		r = lf.is_of_lane ? lane_receive(s->lane, &lf) : endpoint_receive(s->ep, &lf);
	if (r < 0) {
		log_err("Job %s: protocol error from its deputy: %s", jobid_str(s->copy->job).s,
			strerror(-r));
		streams_link_down(s);
	}
}

void streams_link_frame(struct streams *s, const struct chan_frame *f)
{
	if (!s->direct)
		take_frame(s, f);
}

void streams_daemon_lost(struct streams *s)
{
	if (!s->direct)
		streams_link_down(s);
}

static void direct_event(struct ev_loop *loop, ev_io *w, int revents)
{
	struct streams *s = w->data;
	struct chan_frame f;
	int r;

	r = chan_process(s->direct);
	while (r >= 0 && s->direct && (r = chan_next(s->direct, &f)) > 0)
		take_frame(s, &f);
	if (r < 0)
		streams_link_down(s);
}

void streams_catch_up(struct streams *s)
{
	if (s->direct)
		direct_event(event_loop, &s->direct_io, EV_READ);
	streams_take_messages(s);
}

static void fill_path(struct streams *s)
{
	struct chan *c = s->direct ? s->direct : daemon_chan(s->daemon);
	uint8_t head[LINK_REF + LINK_HEADER];
	struct link_frame f;

	if (s->lane_mark != lane_mark(s->lane))
		endpoint_hurry(s->ep);
	s->lane_mark = lane_mark(s->lane);
	while (s->path_up && c && chan_queued(c) < PATH_QUEUE &&
	       ((!lane_has_barrier(s->lane) && endpoint_next_to_send(s->ep, &f)) ||
		lane_next_to_send(s->lane, &f))) {
		link_frame_pack(s->copy->job, s->copy->gen, &f, head);
		/* The next read reports a broken channel. */
		if (chan_send_parts(c, MOSIX__MSG_TYPE__MSG_LINK, head, sizeof(head), f.data,
				    f.len) < 0)
			break;
	}
	/* Save the loop a turn. A full queue needs that turn, to be filled again. */
	if (c && chan_queued(c) < PATH_QUEUE)
		chan_write(c);
}

/* ------------------------------------------------------------------- before the loop waits */

/* No write shows that a child has closed a pipe on demand. Our end then seems readable. */
static int input_events(const struct streams *s, unsigned int stream)
{
	if (s->inputs[stream].write_waits)
		return EV_WRITE;
	return s->copy->spec->automatic && input_fd(s, stream) >= 0 ? EV_READ : 0;
}

static void update_stdio_watchers(struct streams *s, bool on)
{
	int tty = s->inputs[LINK_TTY_IN].write_waits ? EV_WRITE : 0;

	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++) {
		if (is_input_pipe(s, i))
			watch_io(&s->pipe_io[i], s->stdio.pipes[i], on ? input_events(s, i) : 0);
		else if (is_output_pipe(s, i))
			watch_io(&s->pipe_io[i], s->stdio.pipes[i],
				 on && s->has_turn[i] && has_room_for_piece(s, i) ? EV_READ : 0);
	}
	if (s->has_turn[LINK_TTY_OUT] &&
	    (endpoint_space(s->ep, LINK_TTY_OUT) || endpoint_is_broken(s->ep, LINK_TTY_OUT)))
		tty |= EV_READ;
	watch_io(&s->tty_io, s->stdio.master, on ? tty : 0);
}

static void close_broken_outputs(struct streams *s)
{
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++) {
		if (!is_output_pipe(s, i) || s->stdio.pipes[i] < 0 || !endpoint_is_broken(s->ep, i))
			continue;
		watch_close(&s->pipe_io[i], &s->stdio.pipes[i]);
		s->stdio.has_lost_reader[i] = true;
	}
}

void streams_before_wait(struct streams *s)
{
	bool on = job_copy_is_running(s->copy);

	if (on) {
		give_inputs(s);
		close_broken_outputs(s);
		if (s->ended && s->stdio.master >= 0)
			end_tty(s);
	}
	update_stdio_watchers(s, on);
	fill_path(s);
	if (!s->direct)
		return;
	watch_poll(&s->direct_io, chan_fd(s->direct), chan_events(s->direct));
}

/* --------------------------------------------------------------------------------- moves */

void streams_stop(struct streams *s)
{
	update_stdio_watchers(s, false);
}

int streams_freeze(struct streams *s)
{
	return stdio_freeze(&s->stdio, s->ep);
}

void streams_thaw(struct streams *s)
{
	const int r = stdio_thaw(&s->stdio);

	if (r < 0)
		log_err("Job %s: typed-ahead input is lost: %s", jobid_str(s->copy->job).s,
			strerror(-r));
}

int streams_pack(const struct streams *s, struct packer *p)
{
	_cleanup_free_ uint8_t *link = NULL;
	size_t len;
	const int r = endpoint_pack(s->ep, &link, &len);

	if (r < 0)
		return r;
	pack_blob(p, link, len);
	return stdio_pack(&s->stdio, p);
}

/* A terminal's output reaches the master a moment late, but each write wakes the slave at once. */
static int add_ends(struct streams *s, struct err *e)
{
	const struct turn terminal = {.stream = LINK_TTY_OUT};
	int r = turns_watch(s->stdio.master, EPOLLIN, terminal);

	if (r == 0)
		r = turns_watch(s->stdio.slave, EPOLLOUT, terminal);
	for (unsigned int i = 0; r == 0 && i < LINK_STREAM_END; i++) {
		if (stdio_has_pipe(&s->stdio, i))
			endpoint_add_stream(s->ep, i);
		if (is_output_pipe(s, i))
			r = watch_pipe(s, i);
	}
	return r < 0 ? err_sys(e, r, "cannot watch the job's output") : 0;
}

int streams_unpack(struct streams *s, struct unpacker *u, bool from_checkpoint,
		   struct engine_inherit *ret_inherit, size_t *ret_count, struct err *e)
{
	_cleanup_(endpoint_freep) struct endpoint *ep = NULL;
	size_t len;
	const uint8_t *link = unpack_blob(u, ENGINE_STATE_MAX, &len);
	int r = u->failed ? -EPROTO : endpoint_unpack(&ep, link, len);

	if (r < 0)
		return err_sys(e, r, "the source sent invalid job link state");
	r = stdio_restore(&s->stdio, u, &s->copy->container, s->copy->spec->uid, ret_inherit,
			  ret_count, e);
	if (r < 0)
		return r;
	endpoint_free(s->ep);
	s->ep = steal_ptr(ep);
	r = add_ends(s, e);
	if (r < 0)
		return r;
	streams_note_settled(s, 0);
	if (from_checkpoint)
		endpoint_restart(s->ep, s->input_skip);
	s->last_post = endpoint_control_put_total(s->ep);
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++) {
		if (is_input_pipe(s, i))
			note_unread(s, i);
		else if (from_checkpoint && is_output_pipe(s, i) && s->stdio.pipes[i] < 0)
			endpoint_put_eof(s->ep, i);
	}
	return 0;
}

int streams_pack_pieces(const struct streams *s, struct packer *p)
{
	endpoint_pack_pieces(s->ep, p);
	return stdio_pack_pieces(&s->stdio, p);
}

int streams_unpack_pieces(struct streams *s, struct unpacker *u, struct err *e)
{
	int r;

	endpoint_unpack_pieces(s->ep, u);
	r = stdio_restore_pieces(&s->stdio, u);
	return r < 0 ? err_sys(e, r, "cannot restore the job's unread output") : 0;
}

bool streams_is_skipping(const struct streams *s)
{
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		if (s->input_skip[i])
			return true;
	return false;
}

/* -------------------------------------------------------------------------------- set-up */

struct stdio *streams_stdio(struct streams *s)
{
	return &s->stdio;
}

struct lane *streams_lane(const struct streams *s)
{
	return s->lane;
}

void streams_note_first_input(struct streams *s, ProtobufCBinaryData *input)
{
	free(s->first_input.data);
	s->first_input = *input;
	*input = (ProtobufCBinaryData){0};
}

/* The program may ask at once whether it has input. */
static int give_first_input(struct streams *s)
{
	_cleanup_free_ uint8_t *data = steal_ptr(s->first_input.data);
	const int r = endpoint_unpack_input(
		s->ep, &(struct unpacker){.data = data, .len = s->first_input.len});

	give_pipe_inputs(s);
	return r;
}

int streams_create(struct streams *s, const struct stdio_spec *spec, int ret_child[LINK_STREAM_END],
		   struct err *e)
{
	int r = stdio_create(&s->stdio, spec, &s->copy->container, ret_child, e);

	if (r < 0 || (r = add_ends(s, e)) < 0)
		return r;
	r = give_first_input(s);
	if (r < 0)
		return err_sys(e, r, "cannot give the job its input");
	/* Look once at each pipe: the job may have got a file in its place. */
	for (unsigned int i = 0; i < endpoint_stream_end(s->ep); i++)
		s->inputs[i].has_unread = is_input_pipe(s, i);
	return 0;
}

struct streams *streams_new(const struct job_copy *copy, struct daemon_connection *daemon,
			    const struct streams_handlers *handlers, void *arg)
{
	_cleanup_free_ struct streams *s = malloc(sizeof(*s));

	if (!s)
		return NULL;
	*s = (struct streams){.copy = copy, .daemon = daemon, .handlers = handlers, .arg = arg};
	s->lane = lane_new(ENDPOINT_GUEST);
	if (!s->lane || endpoint_new(&s->ep, ENDPOINT_GUEST) < 0) {
		lane_free(s->lane);
		return NULL;
	}
	stdio_init(&s->stdio);
	for (int i = 0; i < LINK_STREAM_END; i++) {
		s->inputs[i].limit = UINT64_MAX;
		ev_io_init(&s->pipe_io[i], pipe_event, -1, 0);
		s->pipe_io[i].data = s;
	}
	ev_io_init(&s->tty_io, tty_event, -1, 0);
	ev_io_init(&s->direct_io, direct_event, -1, 0);
	ev_timer_init(&s->unread_timer, unread_event, 0, 0);
	ev_timer_init(&s->ack_timer, ack_event, 0, 0);
	s->tty_io.data = s->direct_io.data = s->ack_timer.data = s;
	return steal_ptr(s);
}
