/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names, publishes and expires checkpoint files (see series.h). The directory is the only record of
 * a series, so the series continues wherever the job moves.
 */
#include "ckpt/checkpoint/series.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"

#define SUFFIX_MAX 48 /* most bytes that a suffix adds to NAME */

int series_open(struct series *ret, int tree, const char *path, const uint8_t *key, struct err *e)
{
	const char *name = basename(path);
	char dir[PATH_MAX];

	*ret = (struct series){-1, name, key};
	if (!*name || strlen(name) > NAME_MAX - SUFFIX_MAX)
		return err_set(e, -EINVAL, "A checkpoint needs a file name of 1 to %d bytes",
			       NAME_MAX - SUFFIX_MAX);
	snprintf(dir, sizeof(dir), "%.*s", (int)(name - path), path);
	/* EAGAIN: somebody renamed or mounted something while the kernel followed "..". */
	do
		ret->dir = open_resolved(tree, dir, O_RDONLY | O_DIRECTORY,
					 RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS);
	while (ret->dir == -EAGAIN);
	return ret->dir < 0 ? err_sys(e, ret->dir, "Cannot open the directory %s", dir) : 0;
}

void series_done(struct series *s)
{
	s->dir = fd_close(s->dir);
}

static struct series_name member_name(const struct series *s, uint64_t number)
{
	struct series_name name;

	snprintf(name.s, sizeof(name.s), "%s.%lu", s->name, number);
	return name;
}

/* Returns the NUMBER of a file NAME.NUMBER, or 0 for any other name. */
static uint64_t member_number(const struct series *s, const char *name)
{
	const char *dot = strrchr(name, '.');
	const uint64_t number = dot ? strtoull(dot + 1, NULL, 10) : 0;

	return number < INT64_MAX && strcmp(member_name(s, number).s, name) == 0 ? number : 0;
}

/* Returns the number of the member that NAME points to, or 0. */
static uint64_t linked_number(const struct series *s)
{
	struct series_name target = {""};

	return readlinkat(s->dir, s->name, target.s, NAME_MAX) < 0 ? 0 : member_number(s, target.s);
}

/* ------------------------------------------------------------------ existing checkpoints */

int series_open_newest(const struct series *s, struct checkpoint_file *ret, struct err *e)
{
	const uint64_t number = linked_number(s);
	const struct series_name member = member_name(s, number);

	return checkpoint_file_open(ret, s->dir, number ? member.s : s->name, s->key, e);
}

bool series_open_base(const struct series *s, uint64_t job, struct checkpoint_file *ret)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file newest = CHECKPOINT_FILE_NULL;

	if (series_open_newest(s, &newest, NULL) < 0 || !member_number(s, newest.name) ||
	    newest.head.fields->spec->job != job)
		return false;
	if (!*newest.base_name)
		return checkpoint_file_open(ret, s->dir, newest.name, s->key, NULL) == 0;
	/*
	 * Changes accumulate. Write a complete checkpoint once they reach half of the base's size.
	 */
	return checkpoint_file_open_base(ret, s->dir, &newest, s->key, NULL) == 0 &&
	       newest.size < ret->size / 2;
}

/* ------------------------------------------------------------------ a new checkpoint */

int series_check_name(const struct series *s, struct err *e)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file old = CHECKPOINT_FILE_NULL;
	struct stat st;

	if (fstatat(s->dir, s->name, &st, AT_SYMLINK_NOFOLLOW) < 0 || linked_number(s))
		return 0;
	if (S_ISREG(st.st_mode))
		(void)checkpoint_file_open(&old, s->dir, s->name, s->key, NULL);
	if (old.head.fields || (S_ISREG(st.st_mode) && !st.st_size))
		return 0;
	return err_set(e, -EEXIST, "%s exists and is not a checkpoint; choose another name",
		       s->name);
}

struct series_name series_begin(const struct series *s, uint64_t job)
{
	_cleanup_dir_ DIR *d = NULL;
	const struct dirent *entry;
	struct series_name name;
	size_t len;

	snprintf(name.s, sizeof(name.s), "%s.part-%s-", s->name, jobid_str(job).s);
	len = strlen(name.s);
	(void)fd_opendir(s->dir, ".", &d);
	while (d && (entry = readdir(d))) {
		if (strncmp(entry->d_name, name.s, len) == 0)
			unlinkat(s->dir, entry->d_name, 0);
	}
	/*
	 * Add a random suffix, so that a writer on a node that was declared dead cannot publish
	 * this file in place of its own.
	 */
	snprintf(name.s + len, sizeof(name.s) - len, "%08x", arc4random());
	return name;
}

/* Returns the number of a member's base; 0 if it has none, or is not a checkpoint of this user. */
static uint64_t base_number(const struct series *s, uint64_t number, bool *ret_is_checkpoint)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file f = CHECKPOINT_FILE_NULL;

	*ret_is_checkpoint =
		checkpoint_file_open(&f, s->dir, member_name(s, number).s, s->key, NULL) == 0;
	return member_number(s, f.base_name);
}

/*
 * Removes the members before @oldest, except for the bases that @oldest to @newest need. Reads all
 * of those: after a crash, a member can have an older base than the member before it.
 */
static void remove_old_members(const struct series *s, DIR *d, uint64_t oldest, uint64_t newest)
{
	uint64_t first_needed = oldest, last_needed = 0;
	const struct dirent *entry;
	bool is_checkpoint;

	for (uint64_t number = oldest; number <= newest; number++) {
		const uint64_t base = base_number(s, number, &is_checkpoint);

		if (!is_checkpoint)
			return;
		if (base && base < oldest) {
			first_needed = MIN(first_needed, base);
			last_needed = MAX(last_needed, base);
		}
	}
	rewinddir(d);
	while ((entry = readdir(d))) {
		const uint64_t number = member_number(s, entry->d_name);

		if (!number || number >= oldest ||
		    (number >= first_needed && number <= last_needed))
			continue;
		(void)base_number(s, number, &is_checkpoint);
		if (is_checkpoint)
			unlinkat(s->dir, entry->d_name, 0);
	}
}

static int rename_durably(const struct series *s, const char *from, const char *to)
{
	return renameat(s->dir, from, s->dir, to) < 0 || fsync(s->dir) < 0 ? -errno : 0;
}

static int add_member(const struct series *s, const char *unfinished, uint32_t keep)
{
	_cleanup_dir_ DIR *d = NULL;
	const struct dirent *entry;
	uint64_t number = 1;
	int r = fd_opendir(s->dir, ".", &d);

	while (r == 0 && (entry = readdir(d)))
		number = MAX(number, member_number(s, entry->d_name) + 1);
	if (r == 0)
		r = rename_durably(s, unfinished, member_name(s, number).s);
	if (r == 0 && symlinkat(member_name(s, number).s, s->dir, unfinished) < 0)
		r = -errno;
	if (r == 0)
		r = rename_durably(s, unfinished, s->name);
	if (r == 0 && number > keep)
		remove_old_members(s, d, number - keep + 1, number);
	return r;
}

int series_publish(const struct series *s, const char *unfinished, uint32_t keep, struct err *e)
{
	int r = keep ? add_member(s, unfinished, keep) : rename_durably(s, unfinished, s->name);

	return r < 0 ? err_sys(e, r, "Cannot write %s", s->name) : 0;
}
