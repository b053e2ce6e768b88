/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The user's terminal, if any of the deputy's standard descriptors is one. The job has its own
 * terminal, whose line discipline does the work. The deputy switches the user's terminal to raw
 * mode and back, but only while it is in the foreground.
 */
#ifndef MOSIX_CLI_RUN_USER_USER_TERMINAL_H
#define MOSIX_CLI_RUN_USER_USER_TERMINAL_H

#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <termios.h>

#include "cli/run/user/user_fd.h"

struct term {
	int fd;           /* private descriptor, O_NONBLOCK; -1 = no terminal */
	unsigned int dev; /* from TIOCGDEV, which resolves /dev/tty to the real device */
	bool shared;      /* reopening failed: @fd stays blocking, so poll first */
	bool raw;
	struct termios saved; /* the user's modes, while @raw */
};

void term_init(struct term *t);
/* Adopts the terminal behind @fd, unless @t already has one. */
void term_take(struct term *t, int fd, unsigned int dev);
/* Makes the descriptor private again after a restore, which merges all those of a terminal. */
void term_renew(const struct term *t);
void term_done(struct term *t);

static inline bool term_exists(const struct term *t)
{
	return t->fd >= 0;
}

/* Returns a way to read or write the terminal, or UFD_NULL if there is none. It borrows from @t. */
struct ufd term_ufd(const struct term *t, bool write);

/* Returns true if our process group may read the terminal and set its modes. */
bool term_is_foreground(const struct term *t);
/* Returns true if it is our controlling terminal and another group is in the foreground. */
bool term_is_background(const struct term *t);
/* Returns true in canonical mode, as the shell leaves it: no other program reads single keys. */
bool term_is_canonical(const struct term *t);

/*
 * Gets the modes for the job's terminal. In the background they are those of "stty sane", because
 * the shell's line-editing modes are of no use. Returns false if the modes cannot be read.
 */
bool term_modes(const struct term *t, struct termios *ret);
bool term_size(const struct term *t, struct winsize *ret);

/* Both do nothing if the terminal is already in that mode or if we are in the background. */
void term_set_raw(struct term *t);
void term_set_cooked(struct term *t);

/*
 * Puts keys into the terminal's input, without echo. Returns false if that is not allowed, as in
 * the background or with dev.tty.legacy_tiocsti = 0.
 */
bool term_push_keys(const struct term *t, const uint8_t *keys, size_t len);

#endif
