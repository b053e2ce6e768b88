/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shares the user's terminal between the job and other processes. It decides when the keyboard is
 * the job's and when it is raw, sends the keys, and tells the job the size of the window and
 * whether it is in the foreground. All functions work without a terminal too.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_TERMINAL_H
#define MOSIX_CLI_RUN_DEPUTY_TERMINAL_H

#include <stdint.h>

#include "cli/run/deputy/connection.h"
#include "cli/run/deputy/parking.h"
#include "cli/run/user/user_io.h"

struct terminal;

/* With @leaves_keys, it begins as after terminal_leave_keys(). */
struct terminal *terminal_new(const struct voice *voice, struct user_io *io, struct endpoint *ep,
			      const struct connection *connection, struct parking *parking,
			      bool leaves_keys);
void terminal_free(struct terminal *t);

bool terminal_exists(const struct terminal *t);
bool terminal_is_foreground(const struct terminal *t);
/* Returns false if no shell controls us. */
bool terminal_is_background(const struct terminal *t);
/* Call it if the kernel has ignored a stop by the terminal: the job is never in the background. */
void terminal_note_no_job_control(struct terminal *t);

/* Tells the job if it has gone to the foreground or the background. */
void terminal_tell_ground(struct terminal *t);
/* Tells the job that it is in the foreground, even if it should know. */
void terminal_tell_foreground(struct terminal *t);
void terminal_tell_size(struct terminal *t);
/* Like terminal_tell_ground(), and sets raw mode if the job owns the keys. */
void terminal_update(struct terminal *t);
/* Returns true if that is needed now and then: no signal tells us that we are in the foreground. */
bool terminal_needs_updates(const struct terminal *t);
void terminal_set_cooked(struct terminal *t);

/* Leaves the keys to other processes, until terminal_take_keys(). */
void terminal_leave_keys(struct terminal *t);
void terminal_take_keys(struct terminal *t);
/* Returns the descriptor to poll before terminal_read_keys(), or -1. */
int terminal_want_keys(struct terminal *t);
/* Returns when to ask that again, as clock_ms(); 0 = not needed. */
int64_t terminal_keys_check_ms(const struct terminal *t);
/*
 * @events is from poll(). Returns true if the user has typed the suspend key while the job is
 * unreachable. The deputy must then stop itself, so that the user gets the shell back.
 */
bool terminal_read_keys(struct terminal *t, short events);
/*
 * Turns a signal typed on a cooked terminal back into its key and sends that to the job's terminal,
 * where it reaches all processes that it would have reached here. Returns false if it cannot.
 */
bool terminal_send_as_key(struct terminal *t, int sig);

/* Handles LINK_KEYS. */
void terminal_note_unread(struct terminal *t, const struct link_frame *f);
/* Returns the terminal to the user, with the keys that the ended job has not read. */
void terminal_give_back(struct terminal *t);

#endif
