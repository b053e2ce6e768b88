/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives each of several children all of our standard input, and passes their output on in whole
 * lines. The caller must block SIGPIPE.
 */
#ifndef MOSIX_CLI_SLURM_STEP_STREAMS_H
#define MOSIX_CLI_SLURM_STEP_STREAMS_H

#include <stddef.h>

struct step_streams;

struct step_streams *step_streams_new(size_t children);
/* These two return the descriptor that the child is to get. The caller closes it after its fork. */
int step_streams_add_input(struct step_streams *s);
/* @label precedes each line, and may be NULL. */
int step_streams_add_output(struct step_streams *s, int target, const char *label);
/* Closes our ends, in a child that executes no program. */
void step_streams_close(struct step_streams *s);

/*
 * Moves what it can within @timeout_ms, and returns true if @other_fd is readable. If the step
 * @is_ending, this drops output that nobody has read for two seconds.
 */
bool step_streams_serve(struct step_streams *s, int other_fd, int timeout_ms, bool is_ending);
/* Takes the output that waits in the pipes. With @is_last, that includes unfinished lines. */
void step_streams_drain(struct step_streams *s, bool is_last);
/* Adds a @line for standard error behind the output that it has taken. */
void step_streams_say(struct step_streams *s, const char *line);
bool step_streams_have_output(const struct step_streams *s);
/* True if it has lost input or output. */
bool step_streams_have_failed(const struct step_streams *s);

#endif
