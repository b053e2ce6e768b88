/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates and looks for the file mosix-JOB.new-home-HEX; see fence.h. */
#include "ckpt/checkpoint/fence.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/checkpoint/series.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"

struct passage {
	struct store *store;
	const Mosix__JobSpec *saved;
};

/* The name has a random part, so other users cannot foresee it, and no later job has the same. */
static int find_place(const struct store *s, const Mosix__JobSpec *job, struct series *ret,
		      struct series_name *ret_name)
{
	snprintf(ret_name->s, sizeof(ret_name->s), "mosix-%s.new-home-%016" PRIx64,
		 jobid_str(job->job).s, job->fence);
	return series_open(ret, s->tree_fd, job->checkpoint_file, (struct checkpoint_keys){0},
			   NULL);
}

/*
 * Some file systems change owners. So the owner counts only where other users cannot remove the
 * checkpoints anyway.
 */
static bool is_fence(int dir, const char *name, uid_t user)
{
	struct stat st;

	return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	       (st.st_uid == user || fstat(dir, &st) < 0 || !(st.st_mode & S_ISVTX));
}

static int put_up(struct store *s, const Mosix__JobSpec *saved)
{
	_cleanup_(series_done) struct series series = {.dir = -1};
	_cleanup_fd_ int fd = -1;
	struct series_name name;
	int r = find_place(s, saved, &series, &name);

	if (r == -ENOENT)
		return 0; /* this node does not see the series */
	if (r == 0 && !is_fence(series.dir, name.s, saved->uid)) {
		fd = openat(series.dir, name.s, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		r = fd < 0 || fsync(series.dir) < 0 ? -errno : 0;
	}
	if (r < 0)
		return err_sys(&s->err, r, "cannot create %s beside %s", name.s,
			       saved->checkpoint_file);
	return 0;
}

static int pass_as_user(void *arg)
{
	_cleanup_(series_done) struct series series = {.dir = -1};
	const struct passage *p = arg;
	struct store *s = p->store;
	const Mosix__JobSpec *spec = s->request->spec, *saved = p->saved;
	struct series_name name;

	if (spec->checkpoint_file && find_place(s, spec, &series, &name) == 0 &&
	    is_fence(series.dir, name.s, spec->uid))
		return err_set(&s->err, -EALREADY,
			       "its user has restored it on another node, with --new-home");
	return spec->former_job == saved->job && saved->checkpoint_file ? put_up(s, saved) : 0;
}

int fence_pass(struct store *s, const Mosix__JobSpec *saved)
{
	return store_as_user(s, pass_as_user, &(struct passage){s, saved});
}
