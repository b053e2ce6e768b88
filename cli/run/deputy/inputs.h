/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Copies the job's input from the user's pipes and files to the job link. Reads only as much as the
 * link has room for, and leaves each descriptor just behind what the job has read.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_INPUTS_H
#define MOSIX_CLI_RUN_DEPUTY_INPUTS_H

#include <stdint.h>

#include "cli/run/command/options.h"
#include "cli/run/user/user_descriptors.h"
#include "cli/run/user/user_io.h"
#include "cli/run/user/voice.h"
#include "job/link/endpoint.h"

struct inputs;

/* Begins with standard input. */
struct inputs *inputs_new(const struct run_opts *opts, const struct voice *voice,
			  struct user_io *io, struct endpoint *ep);
void inputs_free(struct inputs *all);
/* Adds an input of the kind DESCRIPTOR_STREAM, unless it has that already. */
void inputs_add(struct inputs *all, const Mosix__Descriptor *from);

/* Returns the user's descriptor, or -1 if @stream is no input or is closed. */
int inputs_fd(const struct inputs *all, unsigned int stream);
/* Returns how many bytes were read from all inputs. */
uint64_t inputs_total_bytes(const struct inputs *all);
/* Returns true if the job has read input that another process got too, or has taken some away. */
bool inputs_have_failed(const struct inputs *all);

/* Returns the descriptor to poll before inputs_read(), or -1. */
int inputs_want(struct inputs *all, unsigned int stream, bool job_has_ended);
/* Returns 0, or an error of endpoint_put(). */
int inputs_read(struct inputs *all, unsigned int stream);
/* The same for all input that waits now, as far as the link has room. */
int inputs_read_waiting(struct inputs *all);
/* Adds the pipes among @ud, and returns JobStart.first_input or NULL. The caller frees it. */
uint8_t *inputs_pack_first(struct inputs *all, const struct user_descriptors *ud, size_t *ret_len);
/* Handles LINK_WANT. Returns 0, or -EMFILE if the job must not use @stream (Descriptor.unused). */
int inputs_demand(struct inputs *all, unsigned int stream, uint64_t offset, uint32_t count);
/* Makes LINK_CALL_CLAIM. Returns its result, or -EBADF if the job needs no further claims. */
int64_t inputs_claim(struct inputs *all, const uint64_t args[LINK_CALL_WORDS]);
/* Handles LINK_OFFSET. */
void inputs_note_offset(struct inputs *all, unsigned int stream, uint64_t offset);

/* Leaves each pipe just behind the last byte that the job is known to have read. */
void inputs_settle(struct inputs *all);
/*
 * Does the same for files, at the deputy's end. @has_exited: the job has ended, and not by a
 * signal.
 * @is_heir: an earlier deputy has done this already.
 */
void inputs_give_back(struct inputs *all, bool has_exited, bool is_heir);

#endif
