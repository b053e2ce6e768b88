/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Validates a job's specification (JobSpec) in the guest, and converts it into the parameters for
 * the container, the standard streams and mosix-init.
 */
#ifndef MOSIX_JOB_CONTAINER_JOB_SPEC_H
#define MOSIX_JOB_CONTAINER_JOB_SPEC_H

#include "common/err.h"
#include "job/container/stdio_ends.h"
#include "job/init/init.h"
#include "proto/mosix.pb-c.h"

/* Copies @n byte strings into a NULL-terminated array. Returns -EINVAL if one contains a NUL. */
int strings_from(const ProtobufCBinaryData *b, size_t n, char ***ret);
void strings_freep(char ***v);

/*
 * Copies and validates a list of mount points from a JobSpec. Free the result with strings_freep().
 */
int job_spec_mounts(const ProtobufCBinaryData *list, size_t count, char ***ret, struct err *e);

/* Builds the parameters for mosix-init. The list of groups is borrowed from @spec. */
int job_spec_to_init(const Mosix__JobSpec *spec, struct init_spec *ret, struct err *e);
void job_spec_init_done(struct init_spec *s);

struct job_stdio_spec {
	struct stdio_spec spec; /* points into this structure: do not copy it */
	struct winsize winsize;
	struct termios termios;
};

void job_spec_to_stdio(const Mosix__JobSpec *spec, struct job_stdio_spec *ret);

#endif
