/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Converts a job's specification (JobSpec) in the guest into the parameters for the container, the
 * standard streams and mosix-init. Some bad values are errors and others are dropped silently; each
 * function says which.
 */
#ifndef MOSIX_JOB_CONTAINER_JOB_SPEC_H
#define MOSIX_JOB_CONTAINER_JOB_SPEC_H

#include "common/err.h"
#include "common/rights/file_user.h"
#include "common/rights/namespace_owner.h"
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

/*
 * Builds the parameters for mosix-init. The list of groups is borrowed from @spec. Fails if uid,
 * gid, cwd or argv is missing, if there are too many groups or limits, or if a string contains a
 * NUL. Silently drops ignored signals outside 1 to 64 and umask bits outside 0777. The result
 * borrows the paths of the scripts from @spec.
 */
int job_spec_to_init(const Mosix__JobSpec *spec, struct init_spec *ret, struct err *e);
void job_spec_init_done(struct init_spec *s);

/* True if a placeholder stands between mosix-init and the program (job/init/start.c). */
bool job_spec_has_placeholder(const Mosix__JobSpec *spec);

/* Returns the identity with which the job accesses files. The groups are borrowed from @spec. */
struct file_user job_spec_user(const Mosix__JobSpec *spec);

struct namespace_owner job_spec_owner(const Mosix__JobSpec *spec);

struct job_stdio_spec {
	struct stdio_spec spec; /* points into this structure: do not copy it */
	struct winsize winsize;
	struct termios termios;
};

/*
 * Builds the parameters for the standard streams, and never fails. A stream of an unknown kind, and
 * every stream of a detached job, becomes /dev/null. Drops a termios of the wrong size, and
 * truncates window sizes to 16 bits.
 */
void job_spec_to_stdio(const Mosix__JobSpec *spec, struct job_stdio_spec *ret);
/*
 * Returns the PID from which the job counts, or 0. It lies inside the job's range, so that the
 * latest children are still in that range when the PIDs come round.
 */
uint32_t job_spec_first_pid(const Mosix__JobSpec *spec);
#define JOB_PID_RANGES_MAX 16 /* in JobStart.pids */
#define JOB_SEND_MAX 64       /* in JobSpec.send */

bool job_spec_is_in_family(const Mosix__JobSpec *spec);
/* True for a root and its automatic children, which share home's /dev/shm and System V IPC. */
bool job_spec_shares_memory(const Mosix__JobSpec *spec);
/* True if the job has home's /dev/shm, and its own only at OWN_SHM_IN_FAMILY. */
bool job_spec_shares_shm(const Mosix__JobSpec *spec);
/* True if the job has no IPC namespace of its own. */
bool job_spec_shares_ipc(const Mosix__JobSpec *spec);
/* True if no process of the job can ever leave its home. */
bool job_spec_never_moves(const Mosix__JobSpec *spec);
/* True if the job's /dev is that of its home while it is there, unless it has been given GPUs. */
bool job_spec_has_home_dev(const Mosix__JobSpec *spec);
/* Returns a new spec with only the uid, gid and groups of @spec, or NULL. */
Mosix__JobSpec *job_spec_copy_user(const Mosix__JobSpec *spec);
/* True if @s has the uid, gid and groups of @u. */
bool job_spec_has_user(const Mosix__JobSpec *s, const Mosix__JobSpec *u);
#define JOB_IS_RESIDENT "belongs to its node (mosix-run --resident)"
/* True if the job starts again when this try fails. */
bool job_spec_has_retries(const Mosix__JobSpec *spec);
/* True if home replaces a copy that it cannot reach; see job/guest/lease.h. */
bool job_spec_needs_lease(const Mosix__JobSpec *spec);
const char *job_spec_hostname(const Mosix__JobSpec *spec);
/*
 * Returns only those fields of @spec that decide its container, if it has no network of its own.
 * The result borrows from @spec.
 */
Mosix__JobSpec job_spec_for_mounts(const Mosix__JobSpec *spec);

#endif
