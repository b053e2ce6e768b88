/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state of a job that criu does not carry: the last allocated pid, locks held at other nodes,
 * attributes of threads, the identity of open files, its clocks, and the time left of timeouts. The
 * source's worker reads it while the job is frozen; the destination's worker applies it before the
 * job runs.
 */
#ifndef MOSIX_CKPT_STATE_EXTRA_STATE_H
#define MOSIX_CKPT_STATE_EXTRA_STATE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/process/amx_permission.h"
#include "ckpt/state/job_clocks.h"
#include "ckpt/state/lock_handover.h"
#include "ckpt/state/open_files.h"

struct extra_time {
	Worker__Wait **waits;
	size_t wait_count;
	uint64_t frozen_ms;                  /* roughly how long the job has been frozen */
	const struct clock_readings *clocks; /* NULL for a checkpoint */
};

/*
 * Collects the job's state and packs it as a worker.Extra message.
 * The caller frees ret->data. @lock_offers is NULL for a checkpoint.
 */
int extra_save(const struct open_files_job *job, const struct extra_time *time,
	       const ProtobufCBinaryData *unread_input, struct lock_offers *lock_offers,
	       Worker__FileNumbers *numbers, uint32_t criu_version, const struct amx_holders *amx,
	       ProtobufCBinaryData *ret);
/* Adds the locks to the images, so that criu restores them. Returns 0 or a negative errno. */
int extra_add_locks(int images, const Worker__Extra *extra);
/* Restores the last pid and the attributes of threads (see attributes_restore()). */
int extra_restore(pid_t init, const char *cgroup, const Worker__Extra *extra);
/*
 * Shortens the timeouts of blocked threads by the time that they have already waited. Call it after
 * the restore, before the job runs.
 */
int extra_shorten_waits(const char *cgroup, const Worker__Extra *extra);

#endif
