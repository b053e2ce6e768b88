/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps around criu's restore that concern the job's files, in the destination's worker. See
 * destination.h.
 */
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/gone_mounts.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/criu/leftover_files.h"
#include "ckpt/files/dev_shm.h"
#include "ckpt/files/former_init.h"
#include "ckpt/files/later_mounts.h"
#include "ckpt/files/open_files.h"
#include "ckpt/files/saved_output.h"
#include "ckpt/files/shared_files.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/kept/outcome.h"
#include "ckpt/kept/plan.h"
#include "ckpt/kept/renamed.h"
#include "ckpt/movable/descriptors.h"
#include "ckpt/movable/locks.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "ckpt/worker/destination.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"

#define STORE_END_MS 10000

static struct job_tree tree_of(const struct destination *d)
{
	return (struct job_tree){d->cmd->root, d->cmd->mounts, d->cmd->n_mounts, d->user, NULL};
}

static bool is_approved(const void *arg, const char *path, uint64_t inode)
{
	const struct destination *d = arg;

	return renamed_is_approved(d->renamed, path, inode) ||
	       kept_outcome_is_approved(d->kept, path, inode);
}

static struct open_files_job job_of(const struct destination *d)
{
	return (struct open_files_job){
		.init = d->init,
		.cgroup = d->w->cgroup,
		.mounts = d->cmd->mounts,
		.mount_count = d->cmd->n_mounts,
		.root = d->init ? NULL : d->cmd->root,
		.checkpoint = d->checkpoint,
		.briefing = d->w->briefing,
		.is_approved = d->kept ? is_approved : NULL,
		.arg = d,
	};
}

static int brief_criu(struct destination *d)
{
	const enum briefing_task task = d->checkpoint ? BRIEFING_CHECKPOINT : BRIEFING_ARRIVAL;
	const struct open_files_job job = job_of(d);
	const int r = open_files_brief(&job, d->extra);

	if (r < 0)
		return err_sys(&d->err, r, "Cannot read the list of the job's files");
	briefing_limit_processes(d->w->briefing, d->cmd->max_processes);
	briefing_set_placeholder(d->w->briefing, d->cmd->placeholder);
	return briefing_set_job(d->w->briefing, task, &d->user, d->images_fd, d->cmd->mounts,
				d->cmd->n_mounts, &d->err);
}

static int unpack_shm(struct destination *d)
{
	const struct shm_job shm = {
		.dir = worker_mount_source(d->cmd->mounts, d->cmd->n_mounts, ENGINE_SHM_KEY),
		.images = d->images_fd,
		.briefing = d->w->briefing,
		.cgroup = d->w->cgroup,
	};

	return shm.dir ? shm_unpack(&shm, &d->err) : 0;
}

static int read_home_mounts(const struct destination *d, struct mount_table *ret)
{
	_cleanup_fd_ int fd = tasks_copy_fd(getppid(), d->cmd->home_mountinfo);

	return fd < 0 ? fd : mount_table_read_fd(ret, fd);
}

/* criu creates a ghost through the container's mounts, so none may lie on a later mount. */
static int prepare_ghosts(struct destination *d)
{
	_cleanup_(mount_table_done) struct mount_table home = {0};
	struct job_tree tree = tree_of(d);
	const char *paths;
	size_t len;
	int r = d->cmd->has_home_mountinfo ? read_home_mounts(d, &home) : 0;

	if (r < 0)
		return err_sys(&d->err, r, "Cannot list the mounts of the job's home");
	tree.home = &home;
	r = ghost_files_prepare(&d->ghosts, d->images_fd, &tree, &d->err);
	paths = ghost_files_paths(d->ghosts, &len);
	if (r < 0 || !len)
		return r;
	leftover_remove(paths, len, &tree); /* from an earlier attempt */
	return worker_tell_ghosts(d->w, paths, len);
}

static int adapt_mount(ProtobufCMessage *m, void *arg)
{
	const Worker__Restore *c = ((const struct destination *)arg)->cmd;
	Image__Mount *mount = (Image__Mount *)m;
	const uint32_t dumped = mount->flags;
	const bool was_deleted = mount->deleted;

	/* As /run/user/UID after a logout. criu would create the source, which the guest provides.
	 */
	mount->deleted = false;
	for (size_t i = 0; mount->mountpoint && i < c->n_mounts; i++) {
		const Worker__Mount *here = c->mounts[i];

		if (strcmp(here->mountpoint, mount->mountpoint) != 0)
			continue;
		if (here->has_read_only)
			mount->flags = here->read_only ? dumped | MS_RDONLY
						       : dumped & ~(uint32_t)MS_RDONLY;
		if (here->no_exec)
			mount->flags |= MS_NOEXEC;
	}
	return mount->flags != dumped || was_deleted;
}

/* criu would give each mount the flags that it had at the source. */
static int edit_mounts(void *arg, const char *name)
{
	struct destination *d = arg;
	int r;

	if (strncmp(name, "mountpoints-", strlen("mountpoints-")) != 0)
		return 0;
	r = image_edit(d->images_fd, name, IMAGE_MAGIC_MOUNTS, &image__mount__descriptor,
		       adapt_mount, d);
	return r < 0 ? err_sys(&d->err, r, "Cannot adapt the job's mounts to this node") : 0;
}

static int use_former_init(struct destination *d)
{
	const struct job_tree tree = tree_of(d);
	const int r = former_init_use(d->images_fd, &tree);

	return r < 0 ? err_sys(&d->err, r, "cannot look for the checkpoint's mosix-init") : 0;
}

static int take_kept_files(struct destination *d)
{
	int r = kept_outcome_take(d->images_fd, &d->kept);

	if (r == 0 && d->cmd->was_parked)
		r = renamed_take(d->images_fd, &d->renamed);
	return r < 0 ? err_sys(&d->err, r, "cannot give the job the files of its checkpoint") : 0;
}

int destination_prepare_files(struct destination *d)
{
	const struct job_tree tree = tree_of(d);
	int r = brief_criu(d);

	if (r == 0 && d->checkpoint)
		r = gone_mounts_remove(d->images_fd, &tree, &d->err);
	if (r == 0)
		r = unpack_shm(d);
	if (r == 0)
		r = images_each(d->images_fd, edit_mounts, d);
	if (r == 0 && d->checkpoint)
		r = use_former_init(d);
	if (r == 0 && d->checkpoint)
		r = take_kept_files(d);
	return r < 0 ? r : prepare_ghosts(d);
}

static int update_later_mounts(struct destination *d, bool in_restore)
{
	const uint32_t away_from = d->cmd->away_from;
	_cleanup_fd_ int ns =
		in_restore ? later_mounts_open_restored(d->init) : proc_open(d->init, "ns/mnt");
	_cleanup_fd_ int home_ns = tasks_copy_fd(getppid(), d->cmd->home_ns);
	const struct later_mounts_job job = {home_ns,    ns,          d->user,
					     in_restore, !in_restore, away_from};
	int r = MIN(ns, home_ns);

	if (r >= 0)
		r = later_mounts_update(&job);
	return r < 0 ? err_sys(&d->err, r, "Cannot give the job all mounts of its home") : 0;
}

int destination_add_later_mounts(struct destination *d)
{
	return d->cmd->has_home_ns ? update_later_mounts(d, true) : 0;
}

int destination_restrict_later_mounts(struct destination *d)
{
	_cleanup_(mount_table_done) struct mount_table job = {0};
	const int r = mount_table_read(&job, d->init);

	if (!d->cmd->has_home_ns)
		return 0;
	for (size_t i = 0; r == 0 && i < job.count; i++)
		if (job.lines[i].shared)
			return update_later_mounts(d, false);
	return r;
}

static int protect_init(const struct destination *d)
{
	const char *shm = worker_mount_source(d->cmd->mounts, d->cmd->n_mounts, ENGINE_SHM_KEY);
	size_t len;

	(void)ghost_files_paths(d->ghosts, &len);
	return len ? former_init_protect(d->init, d->user.uid, shm) : 0;
}

static int check_watches(struct snapshot *job, struct err *e)
{
	for (struct holding *h = nullptr; snapshot_next(job, HOLDS_DESCRIPTOR, &h);)
		if (descriptors_is_watching(h))
			return err_because(
				e, -EBUSY, CAUSE_NEEDS_HOME,
				"the job watches files with inotify, " SHARED_ONLY_AT_HOME);
	return 0;
}

/* The source of a move checks this, but a saved job has no source, and others may have come. */
static int check_ties_to_home(struct destination *d)
{
	const unsigned int mappings = SHARED_MAPPED | SHARED_READ_MAPPING | SHARED_ELSEWHERE;
	const bool is_away = d->cmd->away_from;
	_cleanup_snapshot_ struct snapshot *job = NULL;
	int r;

	if (!d->checkpoint || (is_away && d->kept && d->kept->stays_away))
		return 0;
	r = file_reader_become(&d->user);
	if (r == 0) {
		job = snapshot_take(d->w->cgroup);
		r = is_away ? locks_check_restored(job, &d->err) : shared_files_claim(job, &d->err);
	}
	if (r == 0 && is_away)
		r = check_watches(job, &d->err);
	if (r == 0 && is_away)
		r = shared_files_check(d->init, job, mappings, &d->err);
	file_user_become_root();
	return r == -EBUSY ? -ESTALE : r;
}

int destination_compare_files(struct destination *d)
{
	const struct open_files_job job = job_of(d);
	const struct job_tree tree = tree_of(d);
	int r = protect_init(d);

	if (r < 0)
		return err_sys(&d->err, r, "cannot protect the job's copy of mosix-init");
	r = open_files_compare(&job, d->extra, d->ghosts, &d->err);
	if (r == 0)
		r = check_ties_to_home(d);
	if (r == 0)
		renamed_remove_stand_ins(d->renamed, &tree);
	if (r == 0 && d->output_size)
		return saved_output_check(d->init, d->output_size, &d->err);
	return r < 0 && r != -ESTALE ? err_sys(&d->err, r, "Cannot compare the job's files") : r;
}

void destination_answer_store(struct destination *d, bool is_restored)
{
	const bool has_warned = d->extra && d->extra->numbers && d->extra->numbers->has_warned;

	if (!d->checkpoint || !d->images_complete)
		return;
	if (xfer_write_end(d->net, is_restored ? NULL : &d->err, STORE_END_MS) == 0 && !is_restored)
		(void)fd_wait(stream_fd(d->net), POLLIN, STORE_END_MS);
	/* The restore has heeded the first warning: see source_warn_of_numbers(). */
	for (size_t i = has_warned; is_restored && d->kept && i < d->kept->n_warnings; i++)
		(void)worker_warn(d->w, d->kept->warnings[i]);
	for (size_t i = 0; is_restored && d->kept && i < d->kept->n_files; i++) {
		uint8_t buf[PATH_MAX + 16];
		struct packer p = packer_on(buf, sizeof(buf));

		kept_name_for_witness(d->kept->files[i], &p);
		if (p.len && !p.failed)
			(void)worker_tell_file(d->w, p.data, p.len);
	}
}

void destination_remove_leftovers(struct destination *d)
{
	size_t len;
	const char *paths = ghost_files_paths(d->ghosts, &len);
	const struct job_tree tree = tree_of(d);

	leftover_remove(paths, len, &tree);
}
