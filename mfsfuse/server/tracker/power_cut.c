/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists each directory of a write log, with the user's rights; see power_cut.h. */
#include "mfsfuse/server/tracker/power_cut.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>

#include "common/fd.h"
#include "common/files/file_birth.h"
#include "mfsfuse/server/base/credentials.h"

constexpr int64_t TICK_NSEC = 10'000'000; /* the times of files lag by so much */

struct search {
	const struct local_files *files;
	const struct write_log *log;
	int64_t boot_nsec;
};

static bool is_newer(const struct search *s, const struct stat *st)
{
	return file_time_nsec(st->st_ctim) > s->log->saved_nsec - TICK_NSEC;
}

static bool is_accounted_for(const struct search *s, const struct local_file *dir, const char *name)
{
	_cleanup_fd_ int fd = openat(dir->fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	const struct logged_file *f;
	struct object_key key;
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0)
		return false;
	if (!is_newer(s, &st) || file_birth_here(fd) > s->boot_nsec ||
	    (!S_ISREG(st.st_mode) && !is_newer(s, &dir->st)))
		return true;
	f = object_key(fd, &key) < 0 ? nullptr : write_log_find(s->log, &key);
	return f && f->facts.written && local_file_is(dir, &f->facts.dir) &&
	       strcmp(f->facts.name, name) == 0;
}

/* The disk may lack what the job had written before its last checkpoint. */
static bool has_old_contents(const struct search *s, const struct logged_file *f,
			     const struct stat *st)
{
	const struct length *l = f->length_count ? &f->lengths[f->length_count - 1] : nullptr;
	_cleanup_fd_ int fd = -1;
	struct sample sample;
	char dir[PATH_MAX];
	LOCAL_FILE(file);

	/* A restore judges the others. */
	if (!l || l->use || !f->facts.written || is_newer(s, st) ||
	    MAX(f->facts.written, f->facts.foreign) >= l->last)
		return true;
	if ((uint64_t)st->st_size != l->bytes ||
	    local_files_locate(s->files, &f->facts.dir, dir) < 0 ||
	    local_files_open_in(s->files, dir, f->facts.name, &file) < 0)
		return false;
	fd = local_file_read(&file);
	return fd >= 0 && local_files_sample(fd, l->bytes, &sample) && sample.sum == l->sum &&
	       (!l->whole || l->whole == local_files_sum(fd, l->bytes));
}

static bool is_directory_unchanged(const struct search *s, const struct object_key *key)
{
	_cleanup_dir_ DIR *list = nullptr;
	const struct dirent *e;
	char path[PATH_MAX];
	LOCAL_FILE(dir);

	if (local_files_locate(s->files, key, path) < 0 ||
	    local_files_open(s->files, path, &dir) < 0 || fd_opendir(dir.fd, ".", &list) < 0)
		return false;
	if (is_newer(s, &dir.st) && file_time_nsec(dir.st.st_ctim) < s->boot_nsec)
		return false;
	while ((errno = 0, e = readdir(list)))
		if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
		    !local_files_is_mount_point(dir.fd, e->d_name) &&
		    !is_accounted_for(s, &dir, e->d_name))
			return false;
	return !errno;
}

static bool is_as_logged(const struct search *s, const struct logged_file *f)
{
	struct stat st;

	if (local_files_stat(s->files, &f->facts.key, &st) && st.st_nlink)
		return S_ISDIR(st.st_mode) ? is_directory_unchanged(s, &f->facts.key)
					   : has_old_contents(s, f, &st);
	/* A whole tmpfs is gone, and the restore deals with that. */
	return f->facts.removed || write_log_is_nameless(&f->facts) ||
	       !local_files_stat(s->files, &f->facts.dir, &st);
}

bool power_cut_has_hidden_nothing(const struct local_files *files, const struct write_log *log,
				  int64_t boot_nsec)
{
	const struct search s = {files, log, boot_nsec};
	bool is_unchanged = boot_nsec > log->saved_nsec; /* or the clock has gone back */

	for (const struct logged_file *f = log->files; is_unchanged && f; f = f->hh.next) {
		is_unchanged = !f->facts.key.fsid || is_as_logged(&s, f);
		credentials_raise();
	}
	return is_unchanged;
}
