/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The terminal of mosixctl's full-screen commands: shows grids (grid.h) and reads keys. A process
 * has only one screen.
 */
#ifndef MOSIX_CLI_CTL_SCREEN_SCREEN_H
#define MOSIX_CLI_CTL_SCREEN_SCREEN_H

#include "cli/ctl/screen/grid.h"
#include "common/err.h"

/* Special keys. All other keys are represented by their character. */
enum screen_key {
	SCREEN_NONE = 0,
	SCREEN_TAB = '\t',
	SCREEN_ENTER = '\n',
	SCREEN_ESCAPE = 27,
	SCREEN_BACKSPACE = 127,
	SCREEN_UP = 256,
	SCREEN_DOWN,
	SCREEN_LEFT,
	SCREEN_RIGHT,
	SCREEN_PAGE_UP,
	SCREEN_PAGE_DOWN,
	SCREEN_HOME,
	SCREEN_END,
	SCREEN_RESIZED,
	SCREEN_HANGUP, /* the terminal has hung up */
};

/*
 * Takes over the terminal. Fails with a message in @e if standard input or output is not a
 * terminal. @ascii restricts the output to ASCII even in a UTF-8 locale.
 */
int screen_start(bool ascii, struct err *e);
/* Restores the terminal. If a signal asked the program to stop, raises that signal again. */
void screen_stop(void);

/* True if a signal has asked the program to stop. */
bool screen_stopped(void);
/* Clears @g and gives it the terminal's size and character set. Returns 0 or -ENOMEM. */
int screen_reset(struct grid *g);
void screen_show(struct grid *g);
/* Returns the next key without blocking, or SCREEN_NONE. */
int screen_key(void);

#endif
