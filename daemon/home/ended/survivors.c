/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides whether a reboot of home may have cost a job files; see survivors.h. */
#include "daemon/home/ended/survivors.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/record.h"

static const char DOUBT[] = "its home was restarted while the job ran, so it may have lost its "
			    "temporary files, or what it wrote last before a power cut";

/* True if the job's user has a directory in @path, or has changed a file there since the start. */
static bool may_have_files_in(const struct job *j, const char *path)
{
	constexpr int flags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC;
	_cleanup_dir_ DIR *dir = opendir(path);
	const struct dirent *e;
	struct statx st;

	if (!dir)
		return errno != ENOENT;
	while ((e = readdir(dir)))
		if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
		    statx(dirfd(dir), e->d_name, flags, STATX_BASIC_STATS, &st) == 0 &&
		    st.stx_uid == j->spec->uid &&
		    (S_ISDIR(st.stx_mode) || st.stx_ctime.tv_sec + 1 >= (int64_t)j->start_time))
			return true;
	return false;
}

void survivors_prepare(struct mosixd *d)
{
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (!j->spec->detach || !job_is_under_way(j) || job_is_parked(j) ||
		    job_is_sought(j) || may_have_files_in(j, "/tmp") ||
		    may_have_files_in(j, "/run/lock") ||
		    (j->spec->home_shm && may_have_files_in(j, "/dev/shm")))
			continue;
		j->reboot.loses_nothing = true;
		(void)job_write_record(j);
	}
}

void survivor_found(struct job *j)
{
	struct err e;

	j->reboot.may_have_lost |= !j->reboot.loses_nothing;
	if (!survivor_doubt(j))
		return;
	err_set(&e, 0, "%s. Check its files; it will fail unless you use \"mosixctl continue %s\"",
		DOUBT, jobid_str(j->id).s);
	deputy_send_notice(j, e.text);
}

void survivor_accept(struct job *j)
{
	if (!j->reboot.may_have_lost)
		return;
	j->reboot.may_have_lost = false;
	(void)job_write_record(j);
}

const char *survivor_doubt(const struct job *j)
{
	const bool is_part = j->spec->queue && j->spec->queue->leader;

	return j->reboot.may_have_lost && !is_part ? DOUBT : nullptr;
}
