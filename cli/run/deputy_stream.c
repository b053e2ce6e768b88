/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Copies bytes between the user's descriptors and the job link, in the deputy. Reads only as much
 * as the link has room for, and acknowledges only bytes that were written. Also decides when the
 * keyboard may be read, and handles ^Z itself while the job is unreachable.
 */
#include "cli/run/deputy.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/array.h"
#include "common/clock.h"

#define READ_SIZE (64u << 10)
#define KEYS_MS 250

static bool has_terminal(const struct deputy *d)
{
	return term_exists(&d->io.term);
}

void deputy_stream_init(struct deputy *d)
{
	const struct term *t = &d->io.term;
	enum ufd_way way = t->shared ? UFD_SMALL : UFD_OWN;

	if (d->io.std[0].fd >= 0 && !d->opts->read_ahead)
		d->peek = input_peek_new(d->io.std[0].fd);
	d->tty_in = d->tty_out = UFD_NULL;
	if (!has_terminal(d))
		return;
	d->tty_in = (struct ufd){.fd = -1, .io_fd = t->fd, .way = way};
	d->tty_out = (struct ufd){.fd = -1, .io_fd = t->fd, .way = way, .write = true};
}

/* ------------------------------------------------------------------------------- input */

/* Sends the control character @which: the job's line discipline knows end of file only as a key. */
static void put_key(struct deputy *d, unsigned int which)
{
	struct termios m;
	uint8_t key = 0x04;

	if (term_modes(&d->io.term, &m) && m.c_cc[which] != _POSIX_VDISABLE)
		key = m.c_cc[which];
	if (endpoint_space(d->ep, LINK_TTY_IN))
		endpoint_put(d->ep, LINK_TTY_IN, &key, 1);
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
	endpoint_put(d->ep, LINK_TTY_IN, buf, len);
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

void deputy_stream_settle_input(struct deputy *d)
{
	if (!d->peek || input_peek_remove(d->peek, endpoint_taken(d->ep, LINK_IN)))
		return;
	d->peek = input_peek_free(d->peek);
	d->input_doubled = true;
	/* Nobody knows where the copied bytes end now, so more input could double more. */
	endpoint_put_eof(d->ep, LINK_IN);
	d->io.in_ended = true;
	deputy_say(d, "the job has read input that another process has read too; if they are to "
		      "share a pipe at the same time, use mosix-run --read-ahead");
}

static void end_stdin(struct deputy *d)
{
	/* Keep the descriptor if its position depends on how much the job reads. */
	if (!d->io.std[0].seekable && !d->peek)
		ufd_close(&d->io.std[0]);
	d->io.in_ended = true;
}

static void read_stdin(struct deputy *d)
{
	uint8_t buf[READ_SIZE];
	size_t space = endpoint_space(d->ep, LINK_IN);
	ssize_t n;

	if (space > sizeof(buf))
		space = sizeof(buf);
	n = d->peek ? input_peek_read(d->peek, buf, space) : ufd_read(&d->io.std[0], buf, space);
	if (n == -EAGAIN)
		return;
	if (n > 0) {
		d->stdin_read += (uint64_t)n;
		n = endpoint_put(d->ep, LINK_IN, buf, (size_t)n);
		if (n < 0)
			d->own_error = (int)n;
		return;
	}
	/* Treat an error as end of file: the link cannot report it to the job. */
	endpoint_put_eof(d->ep, LINK_IN);
	end_stdin(d);
}

/* ------------------------------------------------------------------------------ output */

static const char *const stream_names[] = {
	[LINK_OUT] = "standard output",
	[LINK_ERR] = "standard error",
};

static struct ufd *output_fd(struct deputy *d, unsigned int stream)
{
	if (stream == LINK_TTY_OUT)
		return &d->tty_out;
	return &d->io.std[stream == LINK_OUT ? 1 : 2];
}

static void close_output(struct deputy *d, unsigned int stream)
{
	if (stream == LINK_TTY_OUT) {
		d->tty_out = UFD_NULL;
		return;
	}
	/* Nobody waits for the end of a regular file, and we may still print a message there. */
	if (stream == LINK_ERR && d->io.std[2].seekable) {
		d->io.std[2] = UFD_NULL;
		return;
	}
	/* The reader of a pipe must see its end now, not when the job ends. */
	if (stream == LINK_OUT && d->io.err_to_out)
		ufd_close(&d->io.std[2]);
	ufd_close(output_fd(d, stream));
}

static void output_failed(struct deputy *d, unsigned int stream, int r)
{
	if (r != -EPIPE && r != -EIO && stream_names[stream]) {
		deputy_say(d, "cannot write to %s: %s", stream_names[stream], strerror(-r));
		d->output_error = stream == LINK_OUT ? r : d->output_error;
	}
	endpoint_break(d->ep, stream);
	close_output(d, stream);
}

static void write_output(struct deputy *d, unsigned int stream)
{
	const uint8_t *data;
	size_t len = endpoint_pending(d->ep, stream, &data);
	ssize_t n;

	if (!len)
		return;
	n = ufd_write(output_fd(d, stream), data, len);
	if (n > 0) {
		endpoint_delivered(d->ep, stream, (size_t)n);
		d->output_at = clock_ms();
	}
	if (n < 0 && n != -EAGAIN)
		output_failed(d, stream, (int)n);
}

/* -------------------------------------------------------------------------------- both */

static bool is_output_used(const struct deputy *d, unsigned int stream)
{
	switch (stream) {
	case LINK_OUT:
		return d->io.kind[1] == MOSIX__STDIO_KIND__STDIO_PIPE;
	case LINK_ERR:
		return d->io.kind[2] == MOSIX__STDIO_KIND__STDIO_PIPE && !d->io.err_to_out;
	case LINK_TTY_OUT:
		return has_terminal(d);
	default:
		return false;
	}
}

static const unsigned int outputs[] = {LINK_OUT, LINK_ERR, LINK_TTY_OUT};
#define OUTPUTS ARRAY_SIZE(outputs)

bool deputy_stream_is_idle(struct deputy *d)
{
	const uint8_t *data;

	for (size_t i = 0; i < OUTPUTS; i++)
		if (endpoint_pending(d->ep, outputs[i], &data))
			return false;
	return true;
}

bool deputy_stream_is_delivered(struct deputy *d)
{
	for (size_t i = 0; i < OUTPUTS; i++)
		if (is_output_used(d, outputs[i]) && !endpoint_is_closed(d->ep, outputs[i]))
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
	if (d->tty_in.io_fd < 0 || d->ended || endpoint_is_broken(d->ep, LINK_TTY_IN) ||
	    !endpoint_space(d->ep, LINK_TTY_IN))
		return false;
	if (d->keyboard_check_at && clock_ms() < d->keyboard_check_at)
		return false;
	d->keyboard_check_at = 0;
	return d->io.term.raw ||
	       (d->io.kind[0] == MOSIX__STDIO_KIND__STDIO_TTY && !user_io_owns_keys(&d->io));
}

static bool wants_stdin(struct deputy *d)
{
	if (d->io.std[0].fd < 0)
		return false;
	if (d->ended || endpoint_is_broken(d->ep, LINK_IN)) {
		/* Close it, so that the writer notices that nobody reads any more. */
		deputy_stream_settle_input(d);
		d->peek = input_peek_free(d->peek);
		end_stdin(d);
	}
	return !d->io.in_ended && endpoint_space(d->ep, LINK_IN) > 0;
}

void deputy_stream_want(struct deputy *d, struct deputy_poll *p)
{
	const uint8_t *data;

	*p = (struct deputy_poll){.fd = {-1, -1, -1, -1, -1}};
	if (wants_stdin(d)) {
		p->fd[LINK_IN] = d->peek ? input_peek_fd(d->peek) : d->io.std[0].io_fd;
		p->events[LINK_IN] = POLLIN;
	}
	if (wants_keys(d)) {
		p->fd[LINK_TTY_IN] = d->tty_in.io_fd;
		p->events[LINK_TTY_IN] = POLLIN;
	}
	for (size_t i = 0; i < OUTPUTS; i++) {
		unsigned int s = outputs[i];

		if (!endpoint_pending(d->ep, s, &data))
			continue;
		p->fd[s] = output_fd(d, s)->io_fd;
		p->events[s] = POLLOUT;
	}
}

void deputy_stream_transfer(struct deputy *d, const struct deputy_poll *p)
{
	if (p->events[LINK_IN])
		read_stdin(d);
	if (p->events[LINK_TTY_IN])
		read_keys(d, p->events[LINK_TTY_IN]);
	for (size_t i = 0; i < OUTPUTS; i++)
		if (p->events[outputs[i]])
			write_output(d, outputs[i]);
}

void deputy_stream_flush(struct deputy *d)
{
	for (size_t i = 0; i < OUTPUTS; i++) {
		unsigned int s = outputs[i];
		const uint8_t *data;
		size_t len;

		while ((len = endpoint_pending(d->ep, s, &data)) > 0) {
			struct pollfd p = {.fd = output_fd(d, s)->io_fd, .events = POLLOUT};

			if (poll(&p, 1, 0) <= 0)
				break;
			write_output(d, s);
			if (endpoint_pending(d->ep, s, &data) == len)
				break;
		}
	}
}

bool deputy_stream_close_ended(struct deputy *d)
{
	bool any = false;

	for (size_t i = 0; i < OUTPUTS; i++) {
		if (!endpoint_is_at_end(d->ep, outputs[i]))
			continue;
		endpoint_end_delivered(d->ep, outputs[i]);
		close_output(d, outputs[i]);
		any = true;
	}
	return any;
}
