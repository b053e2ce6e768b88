/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Saves and restores the state that criu does not carry (see extra_state.h). Handles the last pid
 * and remote locks itself; other modules of this folder and interrupted_calls.c handle the rest.
 */
#include "ckpt/state/extra_state.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/process/interrupted_calls.h"
#include "ckpt/process/pid_cursor.h"
#include "ckpt/state/cpu_clocks.h"
#include "ckpt/state/lock_handover.h"
#include "ckpt/state/remote_locks.h"
#include "ckpt/state/task_attributes.h"
#include "ckpt/state/wiped_areas.h"
#include "ckpt/worker.pb-c.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/system/child.h"
#include "common/system/proc.h"

#define LOCKS_IMAGE "filelocks.img"

/* ------------------------------------------------------------------ locks */

int extra_add_locks(int images, const Worker__Extra *extra)
{
	_cleanup_free_ uint8_t *img = NULL, *more = NULL;
	size_t img_len = 0, more_len;
	int r;

	if (!extra->n_locks)
		return 0;
	r = images_read(images, LOCKS_IMAGE, IMAGE_FIX_MAX, &img, &img_len);
	if (r < 0 && r != -ENOENT)
		return r;
	r = image_add_locks(img, img_len, extra->locks, extra->n_locks, &more, &more_len);
	return r < 0 ? r : images_write(images, LOCKS_IMAGE, more, more_len);
}

/* ------------------------------------------------------------------ save */

int extra_save(const struct open_files_job *job, const struct extra_time *time,
	       const ProtobufCBinaryData *unread_input, struct lock_offers *lock_offers,
	       Worker__FileNumbers *numbers, uint32_t criu_version, const struct amx_holders *amx,
	       ProtobufCBinaryData *ret)
{
	_cleanup_(msg_freep) Worker__Extra *extra = malloc(sizeof(*extra));
	_cleanup_snapshot_ struct snapshot *s = snapshot_take(job->cgroup);
	uint32_t pid;
	int r;

	if (!extra)
		return -ENOMEM;
	worker__extra__init(extra);
	r = pid_cursor_probe(job->init, 0, &pid);
	if (r < 0)
		return r;
	extra->has_last_pid = true;
	extra->last_pid = pid - 1;
	r = attributes_save(job->cgroup, extra);
	if (r == 0)
		r = cpu_clocks_save(job->cgroup, extra);
	if (r == 0 && criu_version < CRIU_KEEPS_WIPED_AREAS)
		r = wiped_areas_save(job->cgroup, extra);
	if (r == 0)
		r = remote_locks_each(s, lock_handover_list, extra);
	if (r == 0)
		r = lock_handover_offer(s, extra, lock_offers);
	if (r == 0)
		r = open_files_record(job, s, extra);
	if (r == 0 && time->clocks)
		r = job_clocks_save(time->clocks, job->init, job->cgroup, extra);
	if (r < 0)
		return r;
	/* The waits are borrowed: unset them again before @extra is freed. */
	extra->waits = time->waits;
	extra->n_waits = time->wait_count;
	extra->has_frozen = true;
	extra->frozen = time->frozen_ms;
	extra->has_unread_input = unread_input->len > 0;
	extra->unread_input = *unread_input;
	extra->numbers = numbers;
	extra->amx_holders = amx->pids;
	extra->n_amx_holders = amx->count;
	r = msg_pack(&extra->base, &ret->data, &ret->len);
	extra->unread_input.data = NULL; /* borrowed too */
	extra->amx_holders = NULL;
	extra->n_amx_holders = 0;
	extra->numbers = NULL;
	extra->waits = NULL;
	extra->n_waits = 0;
	return r;
}

/* ------------------------------------------------------------------ restore */

int extra_restore(pid_t init, const char *cgroup, const Worker__Extra *extra)
{
	uint32_t pid;
	int r = 0;

	if (extra->last_pid)
		r = pid_cursor_probe(init, extra->last_pid, &pid);
	if (r == 0 && extra->n_threads)
		r = attributes_restore(cgroup, extra);
	return r;
}

int extra_shorten_waits(const char *cgroup, const Worker__Extra *extra)
{
	struct call_waits w = {0};
	int r;

	w.list = calloc(extra->n_waits + 1, sizeof(*w.list));
	if (!w.list)
		return -ENOMEM;
	for (; w.count < extra->n_waits; w.count++)
		w.list[w.count] = (struct call_wait){.tid = extra->waits[w.count]->tid,
						     .usec = extra->waits[w.count]->usec};
	r = calls_shorten(cgroup, &w);
	calls_done(&w);
	return r;
}
