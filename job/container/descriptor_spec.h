/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks and converts the descriptors of a JobSpec, for the job's home and for its guest. */
#ifndef MOSIX_JOB_CONTAINER_DESCRIPTOR_SPEC_H
#define MOSIX_JOB_CONTAINER_DESCRIPTOR_SPEC_H

#include <stdint.h>

#include "common/err.h"
#include "job/init/init.h"
#include "proto/mosix.pb-c.h"

/* The traits of one kind of stream. Callers ask for these, and not for the kind. */
struct stream_kind {
	bool is_own_file;  /* the job has opened the user's file anew */
	bool lends_pipe;   /* at home it may have the deputy's pipe (job/guest/lent_pipes.h) */
	bool lends_file;   /* or the deputy's file (job/guest/lent_files.h) */
	bool is_relayed;   /* it has a relayed file, unless it is lent one (relayed_files.h) */
	bool is_claimed;   /* job/guest/tether/claims.h */
	bool is_on_demand; /* job/guest/tether/shared_input.h */
};

struct job_stream {
	struct stream_kind kind;
	int number;   /* of the deputy's descriptor */
	bool appends; /* a relayed file has begun with O_APPEND */
};

/* Returns 0, or -EINVAL with @e set. The other functions need a spec that has passed. */
int descriptor_spec_check(const Mosix__JobSpec *s, struct err *e);
/* Returns the job's extra streams: bit n stands for LINK_EXTRA + n. */
uint64_t descriptor_spec_streams(const Mosix__JobSpec *s);
/* Returns the stream of the pipe that the job has got as @fd, or LINK_CONTROL if there is none. */
unsigned int descriptor_spec_stream_of(const Mosix__JobSpec *s, uint32_t fd);
/* The second takes a descriptor as the job has got it. LINK_CONTROL has no traits. */
struct job_stream descriptor_spec_stream(const Mosix__JobSpec *s, unsigned int stream);
struct job_stream descriptor_spec_stream_at(const Mosix__JobSpec *s, uint32_t fd);
/* True if any stream lends its file. */
bool descriptor_spec_has_lent(const Mosix__JobSpec *s);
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
