/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state of a job that criu does not carry: where the numbering of processes goes on, locks at
 * other nodes, attributes of threads, the identity of open files, what is left of time-outs. The
 * source reads it while the job is frozen; the destination puts it back before the job runs.
 */
#ifndef MOSIX_CKPT_STATE_EXTRA_STATE_H
#define MOSIX_CKPT_STATE_EXTRA_STATE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/state/open_files.h"

struct extra_time {
	Worker__Wait **waits;
	size_t wait_count;
	uint64_t frozen_ms; /* for so long the job has been frozen, about */
};

/* Packs a worker.Extra for the job. free() it. */
int extra_save(const struct open_files_job *job, const struct extra_time *time, uint8_t **ret,
	       size_t *ret_len);
/* Adds the locks to the images, so that criu takes them. 0 or negative. */
int extra_add_locks(int images, const Worker__Extra *x);
/* CPUs that this node lacks are left out; a thread that could run nowhere then may run everywhere.
 */
int extra_restore(pid_t init, const char *cgroup, const Worker__Extra *x);
/* After the restore, before the job runs: shortens the time-outs in which it waits. */
int extra_shorten_waits(const char *cgroup, const Worker__Extra *x);

#endif
