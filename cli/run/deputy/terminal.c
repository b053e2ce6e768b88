/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the job's keyboard, and follows the user's terminal; see terminal.h. */
#include "cli/run/deputy/terminal.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/run/user/typed_ahead.h"
#include "common/clock.h"

#define KEYS_MS 250

struct terminal {
	const struct voice *voice;
	struct user_io *io;
	struct endpoint *ep;
	const struct connection *connection;
	struct parking *parking;

	bool no_job_control;
	struct ufd tty_in; /* UFD_NULL after the last key */
	bool leaves_keys;
	int64_t keys_check_ms; /* when to check again whether we may read the keyboard */
	struct typed_ahead typed_ahead;
};

struct terminal *terminal_new(const struct voice *voice, struct user_io *io, struct endpoint *ep,
			      const struct connection *connection, struct parking *parking,
			      bool leaves_keys)
{
	struct terminal *t = malloc(sizeof(*t));

	if (t)
		*t = (struct terminal){.voice = voice,
				       .io = io,
				       .ep = ep,
				       .connection = connection,
				       .parking = parking,
				       .tty_in = term_ufd(&io->term, false),
				       .leaves_keys = leaves_keys};
	return t;
}

void terminal_free(struct terminal *t)
{
	free(t);
}

bool terminal_exists(const struct terminal *t)
{
	return term_exists(&t->io->term);
}

/* ---------------------------------------------------------------- foreground and background */

bool terminal_is_foreground(const struct terminal *t)
{
	return terminal_exists(t) && term_is_foreground(&t->io->term);
}

bool terminal_is_background(const struct terminal *t)
{
	return !t->no_job_control && terminal_exists(t) && term_is_background(&t->io->term);
}

void terminal_note_no_job_control(struct terminal *t)
{
	t->no_job_control = true;
}

static void send_background(struct terminal *t, bool background)
{
	if (endpoint_control_put(t->ep, LINK_GROUND, !background, NULL, 0) >= 0)
		t->io->background = background;
}

void terminal_tell_ground(struct terminal *t)
{
	bool background = terminal_is_background(t);

	if (background != t->io->background)
		send_background(t, background);
}

void terminal_tell_foreground(struct terminal *t)
{
	send_background(t, false);
}

void terminal_tell_size(struct terminal *t)
{
	struct winsize w;

	if (terminal_exists(t) && term_size(&t->io->term, &w))
		endpoint_control_put(t->ep, LINK_WINSIZE, 0, &w, sizeof(w));
}

static bool wants_raw_mode(const struct terminal *t)
{
	return user_io_owns_keys(t->io) && !t->leaves_keys;
}

void terminal_update(struct terminal *t)
{
	/* While the terminal is raw, we are in the foreground. */
	if (!t->io->term.raw)
		terminal_tell_ground(t);
	if (wants_raw_mode(t))
		term_set_raw(&t->io->term);
}

bool terminal_needs_updates(const struct terminal *t)
{
	return terminal_exists(t) && !t->io->term.raw && (t->io->background || wants_raw_mode(t));
}

void terminal_set_cooked(struct terminal *t)
{
	term_set_cooked(&t->io->term);
}

/* ------------------------------------------------------------------------------------ keys */

void terminal_leave_keys(struct terminal *t)
{
	terminal_set_cooked(t);
	t->leaves_keys = true;
}

void terminal_take_keys(struct terminal *t)
{
	t->leaves_keys = false;
}

static bool wants_keys(struct terminal *t)
{
	if (t->tty_in.io_fd < 0 || t->leaves_keys || endpoint_is_broken(t->ep, LINK_TTY_IN) ||
	    !endpoint_space(t->ep, LINK_TTY_IN))
		return false;
	if (t->keys_check_ms && clock_ms() < t->keys_check_ms)
		return false;
	t->keys_check_ms = 0;
	return t->io->term.raw ||
	       (t->io->kind[0] == MOSIX__STDIO_KIND__STDIO_TTY && !user_io_owns_keys(t->io));
}

int terminal_want_keys(struct terminal *t)
{
	return wants_keys(t) ? t->tty_in.io_fd : -1;
}

int64_t terminal_keys_check_ms(const struct terminal *t)
{
	return t->keys_check_ms;
}

static void send_keys(struct terminal *t, const uint8_t *keys, size_t len)
{
	(void)endpoint_put(t->ep, LINK_TTY_IN, keys, len);
	typed_ahead_note_sent(&t->typed_ahead, keys, len);
}

/* Sends the control character @which: the job's line discipline knows end of file only as a key. */
static void put_key(struct terminal *t, unsigned int which)
{
	struct termios m;
	uint8_t key = 0x04;

	if (term_modes(&t->io->term, &m) && m.c_cc[which] != _POSIX_VDISABLE)
		key = m.c_cc[which];
	if (endpoint_space(t->ep, LINK_TTY_IN))
		send_keys(t, &key, 1);
}

static void end_keys(struct terminal *t)
{
	if (!endpoint_is_broken(t->ep, LINK_TTY_IN))
		endpoint_put_eof(t->ep, LINK_TTY_IN);
	t->tty_in = UFD_NULL;
}

static bool is_local_suspend(const struct terminal *t, const uint8_t *buf, size_t len)
{
	cc_t key = t->io->term.saved.c_cc[VSUSP];

	return t->io->term.raw && connection_is_lost(t->connection) && key != _POSIX_VDISABLE &&
	       memchr(buf, key, len);
}

static void pass_keys(struct terminal *t, const uint8_t *buf, size_t len)
{
	send_keys(t, buf, len);
	if (t->io->term.raw)
		parking_note_keys(t->parking, buf, len);
	/* A line without a newline was ended by the end-of-file key, which read() hides. */
	if (!t->io->term.raw && buf[len - 1] != '\n')
		put_key(t, VEOF);
}

/*
 * Returns false in the background, or if another program of the pipeline (a pager) reads single
 * keys.
 */
static bool keys_are_ours(struct terminal *t)
{
	if (!term_is_foreground(&t->io->term)) {
		t->io->term.raw = false;
		return false;
	}
	return t->io->term.raw || term_is_canonical(&t->io->term);
}

bool terminal_read_keys(struct terminal *t, short events)
{
	uint8_t buf[4096];
	size_t space = endpoint_space(t->ep, LINK_TTY_IN);
	ssize_t n;

	if (!(events & POLLHUP) && !keys_are_ours(t)) {
		t->keys_check_ms = clock_ms() + KEYS_MS;
		return false;
	}
	n = ufd_read(&t->tty_in, buf, space < sizeof(buf) ? space : sizeof(buf));
	if (n == -EAGAIN)
		return false;
	if (n > 0 && is_local_suspend(t, buf, (size_t)n)) {
		voice_say(
			t->voice,
			"the job cannot be reached now; it continues when the connection is back");
		return true;
	}
	if (n > 0)
		pass_keys(t, buf, (size_t)n);
	else if (n == 0 && !t->io->term.raw && !(events & POLLHUP))
		put_key(t, VEOF);
	else
		end_keys(t);
	return false;
}

/* Returns the index in c_cc of the key that sends @sig, or -1. */
static int key_of_signal(int sig)
{
	if (sig == SIGINT)
		return VINTR;
	if (sig == SIGQUIT)
		return VQUIT;
	return sig == SIGTSTP ? VSUSP : -1;
}

bool terminal_send_as_key(struct terminal *t, int sig)
{
	const int which = key_of_signal(sig);
	struct termios m;

	if (t->leaves_keys || t->tty_in.io_fd < 0 || which < 0)
		return false;
	if (!term_modes(&t->io->term, &m) || m.c_cc[which] == _POSIX_VDISABLE)
		return false;
	/* Without a path the key waits for the next one, like any other input. */
	if (!endpoint_space(t->ep, LINK_TTY_IN))
		return false;
	return endpoint_put(t->ep, LINK_TTY_IN, &m.c_cc[which], 1) >= 0;
}

void terminal_note_unread(struct terminal *t, const struct link_frame *f)
{
	typed_ahead_note_unread(&t->typed_ahead, f->data, f->len, f->arg);
}

void terminal_give_back(struct terminal *t)
{
	if (!terminal_exists(t))
		return;
	if (endpoint_is_broken(t->ep, LINK_TTY_IN))
		typed_ahead_note_taken(&t->typed_ahead, endpoint_taken(t->ep, LINK_TTY_IN));
	if (!typed_ahead_give_back(&t->typed_ahead, &t->io->term))
		voice_say(t->voice,
			  "the keys that you typed ahead cannot go back to the shell; type "
			  "them again");
}
