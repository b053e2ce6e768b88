/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks and converts the descriptors of a JobSpec, for the job's home and for its guest. */
#ifndef MOSIX_JOB_CONTAINER_DESCRIPTOR_SPEC_H
#define MOSIX_JOB_CONTAINER_DESCRIPTOR_SPEC_H

#include <stdint.h>

#include "common/err.h"
#include "job/init/init.h"
#include "proto/mosix.pb-c.h"

/* Returns 0, or -EINVAL with @e set. The other functions need a spec that has passed. */
int descriptor_spec_check(const Mosix__JobSpec *s, struct err *e);
/* Returns the job's extra streams: bit n stands for LINK_EXTRA + n. */
uint64_t descriptor_spec_streams(const Mosix__JobSpec *s);
/* Returns the stream of the pipe that the job has got as @fd, or LINK_CONTROL if there is none. */
unsigned int descriptor_spec_stream_of(const Mosix__JobSpec *s, uint32_t fd);
/* True if the stream of an automatic child stands for a file, which the child does not open. */
bool descriptor_spec_is_file(const Mosix__JobSpec *s, unsigned int stream);
/* True if the job gets a relayed file for it (job/guest/relayed_files.h), or else a lent one. */
bool descriptor_spec_is_relayed(const Mosix__JobSpec *s, unsigned int stream);
/* Returns the deputy's descriptor of that file, or -1. A checkpoint of 0.9 lacks this fact. */
int descriptor_spec_find_relayed(const Mosix__JobSpec *s, unsigned int stream);
/* Returns the descriptor whose file the job has at home for @stream (job/guest/lent_files.h). */
const Mosix__Descriptor *descriptor_spec_find_lent(const Mosix__JobSpec *s, unsigned int stream);
bool descriptor_spec_has_lent(const Mosix__JobSpec *s);
/* Returns the descriptor of @stream if the job claims that input (job/guest/tether/claims.h). */
const Mosix__Descriptor *descriptor_spec_find_claimed(const Mosix__JobSpec *s, unsigned int stream);
/* True if the job may have the file of -o (job/guest/tether/seeks.h), also that of its caller. */
bool descriptor_spec_may_append_until_seek(const Mosix__JobSpec *s);
/* True if the job has begun with a carried descriptor. mosix-init takes those from a bundle. */
bool descriptor_spec_has_carried(const Mosix__JobSpec *s);
/* Returns the lowest real descriptor, or -1. */
int descriptor_spec_first_real(const Mosix__JobSpec *s);
/* Before the start, this gives the job a pipe instead of the file. */
void descriptor_spec_drop_path(Mosix__Descriptor *d);
/* Frees the paths, which only the start needs. */
void descriptor_spec_drop_paths(Mosix__JobSpec *s);
void descriptor_spec_drop(Mosix__JobSpec *s);
/* Fills the descriptors of @ret, which job_spec_init_done() frees. Returns 0 or -ENOMEM. */
int descriptor_spec_to_init(const Mosix__JobSpec *s, struct init_spec *ret);

#endif
