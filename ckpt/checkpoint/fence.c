/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates and looks for the file mosix-JOB.new-home-HEX; see fence.h. */
#include "ckpt/checkpoint/fence.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <unistd.h>

#include "ckpt/checkpoint/series.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/pack.h"

/* The name depends on the key, so other users cannot foresee it, and no later job has the same. */
static int find_place(struct store *s, const Mosix__JobSpec *job, struct series *ret,
		      struct series_name *ret_name)
{
	uint8_t hash[KEY_SIZE];
	char label[64];
	int r;

	snprintf(label, sizeof(label), "mosix-%s.new-home", jobid_str(job->job).s);
	r = key_derive(s->request->key.data, label, hash);
	if (r < 0)
		return r;
	snprintf(ret_name->s, sizeof(ret_name->s), "%s-%016" PRIx64, label, le_get64(hash));
	return series_open(ret, s->tree_fd, job->checkpoint_file, s->request->key.data, NULL);
}

static int put_up(struct store *s, const Mosix__JobSpec *saved)
{
	_cleanup_(series_done) struct series series = {.dir = -1};
	_cleanup_fd_ int fd = -1;
	struct series_name name;
	int r = find_place(s, saved, &series, &name);

	if (r == -ENOENT)
		return 0; /* this node does not see the series */
	if (r == 0) {
		fd = openat(series.dir, name.s, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		r = (fd < 0 && errno != EEXIST) || fsync(series.dir) < 0 ? -errno : 0;
	}
	if (r < 0)
		return err_sys(&s->err, r, "cannot note beside %s that the job has a new home",
			       saved->checkpoint_file);
	return 0;
}

int fence_pass(struct store *s, const Mosix__JobSpec *saved)
{
	_cleanup_(series_done) struct series series = {.dir = -1};
	const Mosix__JobSpec *spec = s->request->spec;
	struct series_name name;

	if (spec->checkpoint_file && find_place(s, spec, &series, &name) == 0 &&
	    faccessat(series.dir, name.s, F_OK, AT_EACCESS | AT_SYMLINK_NOFOLLOW) == 0)
		return err_set(&s->err, -EALREADY,
			       "its user has restored it on another node, with --new-home");
	return spec->former_job == saved->job && saved->checkpoint_file ? put_up(s, saved) : 0;
}
