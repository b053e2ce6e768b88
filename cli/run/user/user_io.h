/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The standard descriptors that the user gave the job, and how the deputy carries each of them. */
#ifndef MOSIX_CLI_RUN_USER_USER_IO_H
#define MOSIX_CLI_RUN_USER_USER_IO_H

#include <sys/stat.h>

#include "cli/run/user/user_fd.h"
#include "cli/run/user/user_terminal.h"
#include "proto/mosix.pb-c.h"

struct user_io {
	Mosix__StdioKind kind[3];
	bool err_to_out;   /* 1 and 2 are one open file: both arrive in order on 1 */
	struct ufd std[3]; /* used where the kind is STDIO_PIPE */
	bool in_ended;     /* nothing more is read from std[0] */
	bool piped_out;    /* output goes to another program; stays set after its end */
	struct term term;  /* the terminal behind every STDIO_TTY */
	bool background;   /* the job was told that it is in the background */
};

/*
 * Classifies descriptors 0 to 2. Opens /dev/null for closed ones, so that nothing else takes their
 * numbers. Without @terminal, a terminal counts as a pipe for output and as /dev/null for input.
 */
void user_io_init(struct user_io *ret, bool terminal);
/* The same for a program that leaves its family. A carried socket gets no stream. */
void user_io_init_of_child(struct user_io *ret);
/* Gives each descriptor the kind that it had in the checkpointed job @saved. */
void user_io_init_like(struct user_io *ret, const Mosix__JobSpec *saved);
/* Carries no descriptor at all, as for a detached job. */
void user_io_init_null(struct user_io *ret);

/* Returns true for /dev/null. */
bool user_io_is_null(const struct stat *st);
/*
 * Returns true if the terminal's keys belong to the job alone: no pipe leads to or from another
 * program of the same command line, which might read them.
 */
bool user_io_owns_keys(const struct user_io *io);

#endif
