/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks each file up in the write log, and then searches for its writers; see sole_author.h. */
#include "mfsfuse/server/tracker/sole_author.h"

#include "common/fd.h"
#include "common/job_id.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/files/exports.h"
#include "mfsfuse/server/sharing/writers.h"
#include "mfsfuse/server/tracker/holders.h"

constexpr size_t BATCH_MAX = 256;

/*
 * An old file that the job has renamed would be missing under its former name, unless it @is_saved.
 * A further link would keep the newer bytes.
 */
static bool is_own(const struct plan *p, const struct local_file *file, bool is_saved)
{
	WITH_LOG(log, p->w);
	const uint32_t epoch = write_log_mark_of(log, p->request->checkpoint).epoch;
	const struct logged_file *f = write_log_find(log, &file->key);

	return log->gap < epoch && f && f->facts.foreign < epoch &&
	       file_time_nsec(file->st.st_mtim) <= f->facts.seen_nsec &&
	       (is_saved || f->facts.created >= epoch) && file->st.st_nlink == 1 &&
	       write_log_is_name_own(log, &file->dir_key, file->name, epoch);
}

/* Returns a descriptor of the file, or -1 if it is not the job's alone. */
static int open_own(const struct plan *p, const struct witness_file *f)
{
	LOCAL_FILE(file);

	if (local_files_open(watch_files(p->w), f->path, &file) < 0 ||
	    (p->peer && !exports_can_move(p->peer, f->path)) || !is_own(p, &file, f->offset))
		return -1;
	credentials_raise();
	return writers_exist_beside_lost(file.fd, jobid_seq(p->request->job)) ? -1
									      : steal_fd(&file.fd);
}

static bool check_batch(const struct plan *p, struct unpacker *files)
{
	_cleanup_free_ struct step *steps = calloc(BATCH_MAX, sizeof(*steps));
	struct step *each[BATCH_MAX];
	struct witness_file f;
	int fds[BATCH_MAX];
	size_t count = 0;
	bool are_own = true;

	if (!steps)
		return false;
	while (are_own && files->len && count < BATCH_MAX) {
		each[count] = &steps[count];
		fds[count] = witness_next_file(files, &f) ? open_own(p, &f) : -1;
		are_own = fds[count++] >= 0;
	}
	credentials_raise();
	if (are_own)
		holders_find(p->request, each, fds, count);
	for (size_t i = 0; i < count; i++) {
		are_own = are_own && !steps[i].verdict;
		fd_close(fds[i]);
	}
	return are_own;
}

bool job_is_sole_author(const struct plan *p)
{
	struct unpacker files = plan_further_files(p);

	while (files.len)
		if (!check_batch(p, &files))
			return false;
	return true;
}
