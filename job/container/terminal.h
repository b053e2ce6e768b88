/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job's terminal is a pseudo-terminal on its private devpts, and the guest holds the master. The
 * guest takes type-ahead off it before a move and puts it on the new terminal afterwards. Those
 * bytes have already passed the line discipline, so they must not cause echo, signals or editing
 * again.
 */
#ifndef MOSIX_JOB_CONTAINER_TERMINAL_H
#define MOSIX_JOB_CONTAINER_TERMINAL_H

#include <sys/types.h>

#include "job/container/container.h"
#include "job/container/stdio_ends.h"
#include "job/link/endpoint.h"

/* Opens a new pseudo-terminal and sets master, slave, slave_path and tty_key in @s. */
int terminal_open(struct stdio *s, const struct container *c, uid_t owner);
/* Opens the slave again. Returns a descriptor that the caller owns, or a negative errno. */
int terminal_reopen(const struct stdio *s);
/* Moves all pending output of the job to @ep. The job must be frozen. */
int terminal_take_output(struct stdio *s, struct endpoint *ep);
/* Moves unread input from the terminal to the end of @s->type_ahead. The job must be frozen. */
int terminal_take_input(struct stdio *s);
/* Puts as much of @s->type_ahead back into the terminal's input queue as fits. */
int terminal_put_input(struct stdio *s);

#endif
