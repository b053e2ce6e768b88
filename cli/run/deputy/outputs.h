/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes the job's output to the user's pipes, files and terminal, and acknowledges only bytes that
 * were written. Times are as clock_ms().
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_OUTPUTS_H
#define MOSIX_CLI_RUN_DEPUTY_OUTPUTS_H

#include <poll.h>
#include <stdint.h>

#include "cli/run/command/options.h"
#include "cli/run/user/user_descriptors.h"
#include "cli/run/user/voice.h"
#include "job/link/endpoint.h"

struct outputs;

/* Begins with standard output, standard error and the terminal. */
struct outputs *outputs_new(const struct run_opts *opts, const struct voice *voice,
			    struct user_io *io, struct user_descriptors *descriptors,
			    struct endpoint *ep);
void outputs_free(struct outputs *o);
/* Adds an output of the kind DESCRIPTOR_STREAM. */
void outputs_add(struct outputs *o, const Mosix__Descriptor *from);
/* Call it when all are added. */
void outputs_begin(struct outputs *o);

/* Returns the user's descriptor, or -1 if @stream is no output, is closed, or is the terminal. */
int outputs_fd(const struct outputs *o, unsigned int stream);
/* Returns how many bytes were written to all outputs. */
uint64_t outputs_total_bytes(const struct outputs *o);
/* Returns when output last made progress; 0 = never. */
int64_t outputs_written_ms(const struct outputs *o);
/* Returns a negative errno if output could not be written, else 0. */
int outputs_error(const struct outputs *o);
/* Returns true if no received output waits to be written. */
bool outputs_are_idle(const struct outputs *o);
/* Returns true if all of the job's output is delivered, up to the end of each stream. */
bool outputs_are_delivered(const struct outputs *o);

/* Returns what to poll before outputs_serve(): room for output, or the loss of its reader. */
struct pollfd outputs_want(struct outputs *o, unsigned int stream);
/* Returns 0, or -EMFILE if the job must not use @stream (Descriptor.unused). */
int outputs_serve(struct outputs *o, unsigned int stream);
/* Writes as much received output as possible without blocking. */
void outputs_flush(struct outputs *o);
/* Closes the outputs that have reached their end. Returns true if it closed any. */
bool outputs_close_ended(struct outputs *o);
/* Returns when outputs_close_ended() has to be called at the latest; 0 = never. */
int64_t outputs_deadline_ms(const struct outputs *o);

/* Handles LINK_FLUSH. The second returns the last such offset of each stream. */
void outputs_note_flush(struct outputs *o, unsigned int stream, uint64_t offset);
const uint64_t *outputs_flushed(const struct outputs *o);
/* Returns true if @stream has not been written up to its entry in @offsets. */
bool outputs_is_behind(const struct outputs *o, unsigned int stream, const uint64_t *offsets);
/* Returns true if some output is behind its LINK_FLUSH, and does not wait for its reader. */
bool outputs_can_catch_up(struct outputs *o);

/* Handles LINK_OFFSET for standard output. */
void outputs_note_offset(struct outputs *o, uint64_t offset);
/* Leaves the file on standard output where the ended job has stopped. */
void outputs_give_back(struct outputs *o);

#endif
