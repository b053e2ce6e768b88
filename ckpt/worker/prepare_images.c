/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Adapts the received images in the destination's worker before criu reads them
 * (ckpt/criu/image_fix.h), and notes the job's kinds of file on the way.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/checkpoint/taken_names.h"
#include "ckpt/criu/held_programs.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/criu/saved_vdso.h"
#include "ckpt/criu/vast_mappings.h"
#include "ckpt/files/open_files.h"
#include "ckpt/files/saved_output.h"
#include "ckpt/kept/outcome.h"
#include "ckpt/locks/lock_handover.h"
#include "ckpt/state/grafted.h"
#include "ckpt/state/saved_registers.h"
#include "ckpt/worker/destination.h"
#include "ckpt/worker/forked_restore.h"
#include "ckpt/worker/inherited_restore.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/system/proc.h"

static bool is_compared(const void *arg, const char *name)
{
	const struct destination *d = arg;
	const struct open_files_job job = {.mounts = d->cmd->mounts,
					   .mount_count = d->cmd->n_mounts};

	return open_files_covers(&job, name);
}

static int fix_image(void *arg, const char *name)
{
	struct destination *d = arg;
	/* After a checkpoint a new file can get the inode number of the old one. */
	const struct image_names names = {is_compared, d, d->checkpoint};
	_cleanup_free_ uint8_t *img = NULL, *fixed = NULL;
	size_t len, fixed_len;
	bool core = strncmp(name, "core-", 5) == 0;
	int r;

	if (!core && strcmp(name, "files.img") != 0)
		return 0;
	r = images_read(d->images_fd, name, IMAGE_FIX_MAX, &img, &len);
	if (r == 0 && !core)
		r = image_files_content(img, len);
	if (r < 0)
		return r;
	if (!core)
		d->content |= r;
	else if (image_has_dumped_core(img, len))
		d->content |= IMAGE_HAS_DUMPED_CORE;
	r = core ? image_fix_core(img, len, &fixed, &fixed_len)
		 : image_fix_files(img, len, d->extra->n_files ? &names : NULL, &fixed, &fixed_len);
	return r <= 0 ? r : images_write(d->images_fd, name, fixed, fixed_len);
}

static int check_names(struct destination *d)
{
	const Worker__Restore *c = d->cmd;
	const struct proc_path guest_root = proc_path(getppid(), "root");
	_cleanup_(msg_freep) Kept__List *kept = NULL;
	int r = kept_outcome_read(d->images_fd, KEPT_LIST_IMAGE, &kept);
	const struct taken_names_job job = {
		.images = d->images_fd,
		.kept = kept,
		.tree = {c->root, c->mounts, c->n_mounts, d->user, NULL},
		.home_root = c->at_home ? guest_root.s : NULL,
		.home_sockets = c->home_sockets,
		.home_socket_count = c->n_home_sockets,
		.original_runs = c->original_runs,
	};
	struct err e;

	if (r < 0)
		return err_sys(&d->err, r, "cannot read the list of the checkpoint's files");
	r = taken_names_check(&job, &e);
	if (r > 0)
		(void)worker_warn(d->w, e.text);
	return r < 0 ? err_set(&d->err, r, "%s", e.text) : 0;
}

int destination_fix_images(struct destination *d)
{
	const uint8_t *extra;
	size_t len;
	int r;

	extra = xfer_receiver_blob(d->receiver, XFER_EXTRA, &len);
	d->extra = msg_unpack(&worker__extra__descriptor, extra, len);
	if (!d->extra)
		return err_sys(&d->err, -EBADMSG, "The job's images cannot be read");
	r = saved_registers_check(d->images_fd, d->extra, &d->err);
	if (r == 0)
		r = saved_vdso_check(d->images_fd, &d->err);
	if (r == 0 && d->checkpoint)
		r = check_names(d);
	/* A child of a family needs its tether, and may have had no file. */
	if (r == 0 && d->checkpoint && d->cmd->keeps_output)
		r = saved_output_size(d->images_fd, !d->cmd->needs_tether, &d->output_size,
				      &d->err);
	if (r < 0)
		return r;
	r = images_each(d->images_fd, fix_image, d);
	if (r == 0)
		r = rseq_take(d->images_fd, &d->rseq);
	if (r == 0 && d->content & IMAGE_HAS_O_PATH)
		r = held_programs_separate(d->images_fd);
	if (r == 0 && d->cmd->graft)
		r = grafted_edit_images(d->images_fd, d->cmd->graft, d->extra);
	if (r == 0 && d->checkpoint && !d->cmd->keeps_output && !d->cmd->was_parked)
		r = saved_output_redirect(d->images_fd, d->extra);
	if (r == 0)
		r = lock_handover_add_to_image(d->images_fd, d->extra);
	if (r == 0 && d->cmd->at_home &&
	    lock_handover_borrow(d->extra, getppid(), d->user.uid, &d->loans, &d->err) < 0)
		return -ENOLCK;
	if (r == 0)
		r = lock_handover_edit_image(d->images_fd, d->extra, &d->loans);
	if (r == 0 && d->checkpoint)
		r = vast_mappings_divide(d->images_fd);
	if (r == 0)
		r = forked_restore_plan(d->images_fd, d->pages);
	if (r == 0 && d->pool)
		r = inherited_restore_plan(d->images_fd, d->pages, d->pool);
	if (r == -ENOSPC)
		return err_because(&d->err, r, CAUSE_NO_MEMORY, IMAGES_NO_MEMORY);
	if (r < 0)
		return err_sys(&d->err, r, "The job's images cannot be read");
	r = job_clocks_prepare(&d->clocks, d->extra->clocks, d->w->cgroup);
	return r < 0 ? err_sys(&d->err, r, "Cannot give the job its clocks in a time namespace")
		     : 0;
}
