/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Serves the streams of the job link, in the deputy: writes the job's output to the user's
 * descriptors and acknowledges only bytes that were written. Also decides when the keyboard may be
 * read, and handles ^Z itself while the job is unreachable.
 */
#include "cli/run/deputy.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/run/family/relayed_output.h"
#include "common/clock.h"

#define KEYS_MS 250
/* How long we keep standard error for our own last words, after the job has closed it. */
#define LAST_WORDS_MS 2000

static bool has_terminal(const struct deputy *d)
{
	return term_exists(&d->io.term);
}

void deputy_stream_init(struct deputy *d)
{
	const struct term *t = &d->io.term;
	enum ufd_way way = t->shared ? UFD_SMALL : UFD_OWN;

	if (d->io.std[0].fd >= 0)
		deputy_input_add(d, LINK_IN, &d->io.std[0]);
	if (d->io.kind[1] == MOSIX__STDIO_KIND__STDIO_PIPE)
		d->outputs[LINK_OUT] = &d->io.std[1];
	if (d->io.kind[2] == MOSIX__STDIO_KIND__STDIO_PIPE && !d->io.err_to_out)
		d->outputs[LINK_ERR] = &d->io.std[2];
	d->tty_in = d->tty_out = d->last_words = UFD_NULL;
	if (!has_terminal(d))
		return;
	d->tty_in = (struct ufd){.fd = -1, .io_fd = t->fd, .way = way};
	d->tty_out = (struct ufd){.fd = -1, .io_fd = t->fd, .way = way, .write = true};
	d->outputs[LINK_TTY_OUT] = &d->tty_out;
}

void deputy_stream_add(struct deputy *d, const Mosix__Descriptor *from)
{
	const unsigned int stream = from->source;

	if (stream >= LINK_EXTRA) {
		struct ufd *u = &d->extra[stream - LINK_EXTRA];

		ufd_init(u, user_descriptors_open_stream(from), !link_is_input(stream));
		endpoint_add_stream(d->ep, stream);
		if (link_is_input(stream))
			deputy_input_add(d, stream, u);
		else
			d->outputs[stream] = u;
	}
	d->inputs[stream].is_reopened = from->has_path && link_is_input(stream);
	d->is_unused[stream] = from->unused;
	if (from->on_demand)
		deputy_input_set_on_demand(d, stream);
}

/* -------------------------------------------------------------------------------- keys */

static void send_keys(struct deputy *d, const uint8_t *keys, size_t len)
{
	(void)endpoint_put(d->ep, LINK_TTY_IN, keys, len);
	typed_ahead_note_sent(&d->typed_ahead, keys, len);
}

/* Sends the control character @which: the job's line discipline knows end of file only as a key. */
static void put_key(struct deputy *d, unsigned int which)
{
	struct termios m;
	uint8_t key = 0x04;

	if (term_modes(&d->io.term, &m) && m.c_cc[which] != _POSIX_VDISABLE)
		key = m.c_cc[which];
	if (endpoint_space(d->ep, LINK_TTY_IN))
		send_keys(d, &key, 1);
}

static void end_keys(struct deputy *d)
{
	if (!endpoint_is_broken(d->ep, LINK_TTY_IN))
		endpoint_put_eof(d->ep, LINK_TTY_IN);
	d->tty_in = UFD_NULL;
}

/*
 * Detects the suspend key while the job is unreachable. The deputy must then act on the key itself,
 * so that the user gets the shell back.
 */
static bool is_local_suspend(const struct deputy *d, const uint8_t *buf, size_t len)
{
	cc_t key = d->io.term.saved.c_cc[VSUSP];

	return d->io.term.raw && deputy_daemon_is_lost(d) && key != _POSIX_VDISABLE &&
	       memchr(buf, key, len);
}

static void keys_typed(struct deputy *d, const uint8_t *buf, size_t len)
{
	if (is_local_suspend(d, buf, len)) {
		deputy_say(
			d,
			"the job cannot be reached now; it continues when the connection is back");
		deputy_signal_stop_now(d, SIGTSTP, true);
		return;
	}
	send_keys(d, buf, len);
	if (d->io.term.raw)
		deputy_signal_note_keys(d, buf, len);
	/* A line without a newline was ended by the end-of-file key, which read() hides. */
	if (!d->io.term.raw && buf[len - 1] != '\n')
		put_key(d, VEOF);
}

/*
 * Returns false in the background, or if another program of the pipeline (a pager) reads single
 * keys.
 */
static bool keys_are_ours(struct deputy *d)
{
	if (!term_is_foreground(&d->io.term)) {
		d->io.term.raw = false;
		return false;
	}
	return d->io.term.raw || term_is_canonical(&d->io.term);
}

static void read_keys(struct deputy *d, short events)
{
	uint8_t buf[4096];
	size_t space = endpoint_space(d->ep, LINK_TTY_IN);
	ssize_t n;

	if (!(events & POLLHUP) && !keys_are_ours(d)) {
		d->keyboard_check_at = clock_ms() + KEYS_MS;
		return;
	}
	n = ufd_read(&d->tty_in, buf, space < sizeof(buf) ? space : sizeof(buf));
	if (n == -EAGAIN)
		return;
	if (n > 0)
		keys_typed(d, buf, (size_t)n);
	else if (n == 0 && !d->io.term.raw && !(events & POLLHUP))
		put_key(d, VEOF);
	else
		end_keys(d);
}

void deputy_stream_leave_terminal(struct deputy *d)
{
	if (!has_terminal(d))
		return;
	if (endpoint_is_broken(d->ep, LINK_TTY_IN))
		typed_ahead_note_taken(&d->typed_ahead, endpoint_taken(d->ep, LINK_TTY_IN));
	if (!typed_ahead_give_back(&d->typed_ahead, &d->io.term))
		deputy_say(d, "the keys that you typed ahead cannot go back to the shell; type "
			      "them again");
}

/* ------------------------------------------------------------------------------ output */

/* Takes standard error from the job. We keep it for a moment: we may have something to say. */
static void release_stderr(struct deputy *d)
{
	/* Nobody waits for the end of a regular file. */
	if (!d->io.std[2].seekable) {
		d->last_words = d->io.std[2];
		d->last_words_until = clock_ms() + LAST_WORDS_MS;
	}
	d->io.std[2] = UFD_NULL;
}

/* The reader of a pipe must see its end now, not when the job ends. */
static void close_output(struct deputy *d, unsigned int stream)
{
	relayed_output_end(stream, d->outputs[stream]->fd);
	if (stream == LINK_ERR || (stream == LINK_OUT && d->io.err_to_out))
		release_stderr(d);
	if (stream == LINK_TTY_OUT)
		d->tty_out = UFD_NULL;
	else
		ufd_close(d->outputs[stream]);
}

static void output_failed(struct deputy *d, unsigned int stream, int r)
{
	char name[32];

	if (stream == LINK_OUT || stream == LINK_ERR)
		snprintf(name, sizeof(name), "standard %s",
			 stream == LINK_OUT ? "output" : "error");
	else
		snprintf(name, sizeof(name), "descriptor %d", d->outputs[stream]->fd);
	if (r != -EPIPE && r != -EIO && stream != LINK_TTY_OUT) {
		deputy_say(d, "cannot write to %s: %s", name, strerror(-r));
		d->output_error = stream == LINK_ERR ? d->output_error : r;
	}
	endpoint_break(d->ep, stream);
	close_output(d, stream);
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

static ssize_t write_some(struct deputy *d, unsigned int stream, const uint8_t *data, size_t len)
{
	struct ufd *to = d->outputs[stream];

	if (relayed_output_is(stream))
		return relayed_output_collect(stream, data, len);
	if (stream == LINK_TTY_OUT && d->opts->automatic && !d->io.term.raw)
		return write_line(to, data, len);
	return ufd_write(to, data, to->is_pipe ? endpoint_next_write(d->ep, stream) : len);
}

/* Writes the pending output: all at once, or to a pipe piece by piece while it has room. */
static void write_output(struct deputy *d, unsigned int stream)
{
	struct ufd *to = d->outputs[stream];
	const uint8_t *data;
	size_t len;
	const int r = stream == LINK_OUT ? output_file_prepare_write(d->descriptors.output) : 0;

	if (r < 0) {
		output_failed(d, stream, r);
		return;
	}
	while ((len = endpoint_pending(d->ep, stream, &data)) > 0 &&
	       !deputy_family_refuses(d, stream)) {
		const ssize_t n = write_some(d, stream, data, len);

		if (n < 0 && n != -EAGAIN)
			output_failed(d, stream, (int)n);
		if (n <= 0)
			return;
		endpoint_delivered(d->ep, stream, (size_t)n);
		d->output_at = clock_ms();
		if (!to->is_pipe || to->way == UFD_SMALL)
			return;
	}
}

/* -------------------------------------------------------------------------------- both */

/* Returns how many bytes wait to be written, if @stream is an output. */
static size_t pending_output(const struct deputy *d, unsigned int stream)
{
	const uint8_t *data;

	return d->outputs[stream] ? endpoint_pending(d->ep, stream, &data) : 0;
}

bool deputy_stream_is_idle(struct deputy *d)
{
	for (unsigned int s = 0; s < endpoint_stream_end(d->ep); s++)
		if (pending_output(d, s))
			return false;
	return true;
}

bool deputy_stream_is_delivered(struct deputy *d)
{
	for (unsigned int s = 0; s < endpoint_stream_end(d->ep); s++)
		if (d->outputs[s] && !endpoint_is_closed(d->ep, s))
			return false;
	return true;
}

bool deputy_stream_is_abandoned(struct deputy *d)
{
	int status = (int)d->main_status;

	return d->main_ended && WIFSIGNALED(status) && !deputy_stream_is_idle(d) &&
	       (d->forwarded_signals >> (WTERMSIG(status) - 1) & 1) &&
	       clock_ms() - d->output_at >= DEPUTY_ABANDON_MS;
}

static bool wants_keys(struct deputy *d)
{
	if (d->tty_in.io_fd < 0 || d->leaves_keys || d->ended ||
	    endpoint_is_broken(d->ep, LINK_TTY_IN) || !endpoint_space(d->ep, LINK_TTY_IN))
		return false;
	if (d->keyboard_check_at && clock_ms() < d->keyboard_check_at)
		return false;
	d->keyboard_check_at = 0;
	return d->io.term.raw ||
	       (d->io.kind[0] == MOSIX__STDIO_KIND__STDIO_TTY && !user_io_owns_keys(&d->io));
}

void deputy_stream_want(struct deputy *d, struct pollfd *ret)
{
	for (unsigned int s = 0; s < endpoint_stream_end(d->ep); s++) {
		if (pending_output(d, s))
			ret[s] = (struct pollfd){.fd = d->outputs[s]->io_fd, .events = POLLOUT};
		else
			ret[s] = (struct pollfd){.fd = deputy_input_wanted(d, s), .events = POLLIN};
	}
	if (wants_keys(d))
		ret[LINK_TTY_IN].fd = d->tty_in.io_fd;
}

void deputy_stream_transfer(struct deputy *d, const struct pollfd *p)
{
	for (unsigned int s = 0; s < endpoint_stream_end(d->ep); s++) {
		if (!p[s].revents)
			continue;
		if (s == LINK_TTY_IN)
			read_keys(d, p[s].revents);
		else if (link_is_input(s))
			deputy_input_read(d, s);
		else
			write_output(d, s);
	}
}

void deputy_stream_flush(struct deputy *d)
{
	for (unsigned int s = 0; s < endpoint_stream_end(d->ep); s++) {
		size_t len;

		while ((len = pending_output(d, s)) > 0) {
			struct pollfd p = {.fd = d->outputs[s]->io_fd, .events = POLLOUT};

			if (poll(&p, 1, 0) <= 0)
				break;
			write_output(d, s);
			if (pending_output(d, s) == len)
				break;
		}
	}
}

bool deputy_stream_close_ended(struct deputy *d)
{
	bool any = false;

	for (unsigned int s = 0; s < endpoint_stream_end(d->ep); s++) {
		if (!d->outputs[s] || !endpoint_is_at_end(d->ep, s))
			continue;
		endpoint_end_delivered(d->ep, s);
		close_output(d, s);
		any = true;
	}
	if (d->last_words_until && clock_ms() >= d->last_words_until) {
		ufd_close(&d->last_words);
		d->last_words_until = 0;
	}
	return any;
}
