/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names, publishes and expires checkpoint files (see series.h). The directory is the only record of
 * a series, so the series continues wherever the job moves.
 *
 * In a directory such as /tmp, other users can take any name that they can foresee. So only files
 * with this user's seal count as members, and a new member skips the numbers that are taken.
 */
#include "ckpt/checkpoint/series.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "common/number.h"
#include "common/pack.h"

#define SUFFIX_MAX 48 /* most bytes that a suffix adds to NAME */
#define RANDOM_DIGITS 8

struct member {
	uint64_t number, base;     /* base: 0 if it needs none */
	uint64_t first_start_usec; /* of its job; 0 from an old release */
};

struct members {
	struct member *list; /* by rising number */
	size_t count, capacity;
	uint64_t last_unread;  /* the user's highest file that may be a member but cannot be read */
	uint64_t last_foreign; /* the same for a checkpoint with the seal of another home */
};

int series_open(struct series *ret, int tree, const char *path, struct checkpoint_keys keys,
		struct err *e)
{
	const char *name = basename(path);
	char dir[PATH_MAX];

	*ret = (struct series){.dir = -1, .name = name, .keys = keys};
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
	const uint64_t number = dot ? number_after(dot, ".", 10) : 0;

	return number < INT64_MAX && strcmp(member_name(s, number).s, name) == 0 ? number : 0;
}

/* Returns the number of the member that NAME points to, or 0. */
static uint64_t linked_number(const struct series *s)
{
	struct series_name target = {""};

	return readlinkat(s->dir, s->name, target.s, NAME_MAX) < 0 ? 0 : member_number(s, target.s);
}

/* ------------------------------------------------------------------ existing checkpoints */

static bool is_of_other_user(const struct series *s, const char *name)
{
	struct stat st;

	return fstatat(s->dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_uid != geteuid();
}

static void members_done(struct members *m)
{
	free(m->list);
}

static uint64_t members_newest(const struct members *m)
{
	return m->count ? m->list[m->count - 1].number : 0;
}

/* Appends the file with @number, if it is a checkpoint of this user. */
static int members_add(struct members *m, const struct series *s, uint64_t number)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file f = CHECKPOINT_FILE_NULL;
	const struct series_name name = member_name(s, number);
	int r = checkpoint_file_open(&f, s->dir, name.s, s->keys, NULL);

	if (r < 0) {
		if (r != -ENOMSG && r != -EBADMSG && r != -EISDIR && r != -ELOOP && r != -ENOENT &&
		    !is_of_other_user(s, name.s))
			m->last_unread = MAX(m->last_unread, number);
		else if (f.head.fields && !is_of_other_user(s, name.s))
			m->last_foreign = MAX(m->last_foreign, number);
		return 0;
	}
	return ARRAY_APPEND(m->list, m->capacity, m->count,
			    (struct member){number, member_number(s, f.base_name),
					    f.head.fields->spec->first_start_usec});
}

static int compare_members(const void *a, const void *b)
{
	const struct member *x = a, *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

static int members_find(struct members *m, const struct series *s)
{
	_cleanup_dir_ DIR *d = NULL;
	int r = fd_opendir(s->dir, ".", &d);

	while (r == 0) {
		const struct dirent *entry;
		uint64_t number;

		errno = 0;
		entry = readdir(d);
		if (!entry) {
			r = -errno;
			break;
		}
		number = member_number(s, entry->d_name);
		r = number ? members_add(m, s, number) : 0;
	}
	if (m->count)
		qsort(m->list, m->count, sizeof(*m->list), compare_members);
	return r;
}

/* Returns the number of the newest member, or 0 for a single checkpoint. */
static uint64_t newest_number(const struct series *s)
{
	_cleanup_(members_done) struct members m = {0};

	if (is_of_other_user(s, s->name) && members_find(&m, s) == 0 && m.count)
		return members_newest(&m);
	return linked_number(s);
}

int series_open_newest(const struct series *s, struct checkpoint_file *ret, struct err *e)
{
	const uint64_t number = newest_number(s);
	const struct series_name member = member_name(s, number);

	return checkpoint_file_open(ret, s->dir, number ? member.s : s->name, s->keys, e);
}

bool series_open_base(const struct series *s, uint64_t job, struct checkpoint_file *ret)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file newest = CHECKPOINT_FILE_NULL;

	if (series_open_newest(s, &newest, NULL) < 0 || !member_number(s, newest.name) ||
	    newest.head.fields->spec->job != job)
		return false;
	if (!*newest.base_name)
		return checkpoint_file_open(ret, s->dir, newest.name, s->keys, NULL) == 0;
	/*
	 * Changes accumulate. Write a complete checkpoint once they reach half of the base's size.
	 */
	return checkpoint_file_open_base(ret, s->dir, &newest, s->keys, NULL) == 0 &&
	       newest.size < ret->size / 2;
}

/* ------------------------------------------------------------------ shelves */

static struct series_name shelf_name(const struct series *s, uint64_t id)
{
	struct series_name name;

	snprintf(name.s, sizeof(name.s), "%s.files-%016lx", s->name, id);
	return name;
}

uint64_t series_shelf_id(const struct checkpoint_file *shelf)
{
	return le_get64(shelf->head.fields->id.data) | 1;
}

int series_open_shelf(const struct series *s, uint64_t id, struct checkpoint_file *shelf,
		      struct err *e)
{
	int r;

	if (shelf->fd >= 0 && series_shelf_id(shelf) == id)
		return 0;
	checkpoint_file_done(shelf);
	shelf->is_shelf = true;
	r = checkpoint_file_open(shelf, s->dir, shelf_name(s, id).s, s->keys, e);
	if (r == 0 && series_shelf_id(shelf) != id)
		r = checkpoint_damaged(shelf->name, e);
	if (r < 0)
		checkpoint_file_done(shelf);
	return r;
}

struct shelves {
	uint64_t *ids;
	size_t count, capacity;
};

static void shelves_find(struct shelves *found, const struct series *s)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file shelf = CHECKPOINT_FILE_NULL;
	_cleanup_dir_ DIR *d = NULL;
	const struct dirent *entry;
	int r = fd_opendir(s->dir, ".", &d);

	while (r == 0 && (entry = readdir(d))) {
		const char *dash = strrchr(entry->d_name, '-');
		const uint64_t id = dash ? number_after(dash, "-", 16) : 0;

		if (strcmp(shelf_name(s, id).s, entry->d_name) == 0 &&
		    series_open_shelf(s, id, &shelf, NULL) == 0)
			r = ARRAY_APPEND(found->ids, found->capacity, found->count, id);
	}
}

/* Opens @name as @f. Drops the shelves that it needs, or all if it cannot be read. */
static void shelves_drop_needed(struct shelves *unused, const struct series *s, const char *name,
				struct checkpoint_file *f)
{
	_cleanup_(msg_freep) Kept__List *list = NULL;
	int r = checkpoint_file_open(f, s->dir, name, s->keys, NULL);

	if (r == 0)
		r = checkpoint_file_read_list(f, &list, NULL);
	if (r < 0 && r != -ENOENT)
		unused->count = 0;
	for (size_t i = 0; list && i < list->n_files; i++)
		for (size_t k = 0; k < unused->count; k++)
			if (unused->ids[k] == list->files[i]->shelf)
				unused->ids[k] = unused->ids[--unused->count];
}

static void shelves_drop_of_member(struct shelves *unused, const struct series *s, uint64_t number)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file f = CHECKPOINT_FILE_NULL;

	shelves_drop_needed(unused, s, member_name(s, number).s, &f);
	for (size_t i = 0; unused->count && f.seal && i < f.head.fields->n_children; i++) {
		_cleanup_(checkpoint_file_done) struct checkpoint_file child = CHECKPOINT_FILE_NULL;

		shelves_drop_needed(unused, s, f.head.fields->children[i], &child);
	}
}

static void remove_old_shelves(const struct series *s, const struct members *m)
{
	struct shelves unused = {0};

	if (!m->last_unread)
		shelves_find(&unused, s);
	for (size_t i = m->count; unused.count && i-- > 0;)
		shelves_drop_of_member(&unused, s, m->list[i].number);
	for (size_t i = 0; i < unused.count; i++)
		unlinkat(s->dir, shelf_name(s, unused.ids[i]).s, 0);
	free(unused.ids);
}

void series_sweep_shelves(const struct series *s)
{
	_cleanup_(members_done) struct members m = {0};

	if (members_find(&m, s) == 0)
		remove_old_shelves(s, &m);
}

/* ------------------------------------------------------------------ a new checkpoint */

/* Fails if NAME is something other than a checkpoint. */
static int check_replaceable(const struct series *s, struct err *e)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file old = CHECKPOINT_FILE_NULL;
	struct stat st;

	if (fstatat(s->dir, s->name, &st, AT_SYMLINK_NOFOLLOW) < 0 || linked_number(s))
		return 0;
	if (S_ISREG(st.st_mode))
		(void)checkpoint_file_open(&old, s->dir, s->name, s->keys, NULL);
	if (old.head.fields || (S_ISREG(st.st_mode) && !st.st_size))
		return 0;
	return err_set(e, -EEXIST, "%s exists and is not a checkpoint; choose another name",
		       s->name);
}

int series_check_name(const struct series *s, uint32_t keep, struct err *e)
{
	return keep && is_of_other_user(s, s->name) ? 0 : check_replaceable(s, e);
}

/* Writes the random end of an unfinished file's name. */
static void write_random(char at[RANDOM_DIGITS + 1])
{
	snprintf(at, RANDOM_DIGITS + 1, "%0*x", RANDOM_DIGITS, arc4random());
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
	write_random(name.s + len);
	return name;
}

static bool is_base_of_any(uint64_t number, const struct members *m)
{
	for (size_t i = 0; i < m->count; i++)
		if (m->list[i].base == number)
			return true;
	return false;
}

/*
 * False for another job's checkpoint, and for one that a user has saved or copied to this name. One
 * from before release 0.6.0 does not tell that, so it stays too.
 */
static bool is_own(const struct series *s, const struct member *member, const struct member *newest)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file f = CHECKPOINT_FILE_NULL;
	_cleanup_(msg_freep) Kept__List *list = NULL;

	if ((member->first_start_usec && member->first_start_usec != newest->first_start_usec) ||
	    checkpoint_file_open(&f, s->dir, member_name(s, member->number).s, s->keys, NULL) < 0 ||
	    checkpoint_file_read_list(&f, &list, NULL) < 0)
		return false;
	for (size_t i = 0; list && i < list->n_numbers; i++)
		if (list->numbers[i] == member->number)
			return true;
	return false;
}

/*
 * Removes its own members but for the last @keep, and for the bases of all that stay. A base has a
 * lower number than the files that need it.
 */
static void remove_old_members(const struct series *s, struct members *m, uint32_t keep)
{
	for (size_t i = m->count; i-- > 0;) {
		struct member *member = &m->list[i];

		if (!is_own(s, member, &m->list[m->count - 1]))
			continue;
		if (keep && m->last_unread > member->number)
			return;
		if (keep)
			keep--;
		else if (!is_base_of_any(member->number, m) &&
			 unlinkat(s->dir, member_name(s, member->number).s, 0) == 0)
			member->base = 0;
	}
}

static int rename_durably(const struct series *s, const char *from, const char *to)
{
	return renameat(s->dir, from, s->dir, to) < 0 || fsync(s->dir) < 0 ? -errno : 0;
}

static bool is_taken(const struct series *s, const char *name)
{
	struct stat st;

	return fstatat(s->dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

/* The link would replace a single checkpoint, so that gets a number. */
static int keep_single(const struct series *s, uint64_t *number)
{
	struct stat st;

	if (fstatat(s->dir, s->name, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISREG(st.st_mode) ||
	    !st.st_size || st.st_nlink > 1 || st.st_uid != geteuid())
		return 0;
	while (linkat(s->dir, s->name, s->dir, member_name(s, ++*number).s, 0) < 0)
		if (errno != EEXIST)
			return -errno;
	return 0;
}

/* The steps are random and grow, so that nobody can take the numbers in advance. */
static int choose_numbers(const struct series *s, uint64_t ret[SERIES_NUMBERS])
{
	_cleanup_(members_done) struct members m = {0};
	int r = members_find(&m, s);
	/* A restore accepts the members of a former home too, and may take the highest. */
	uint64_t number = MAX(MAX(members_newest(&m), m.last_unread), m.last_foreign);

	if (r == 0)
		r = keep_single(s, &number);
	for (unsigned int i = 0; i < SERIES_NUMBERS; i++) {
		number += 1 + (i ? arc4random_uniform(1u << (i - 1)) : 0);
		ret[i] = number;
	}
	return r;
}

int series_choose_numbers(struct series *s, uint32_t keep, Kept__List *list, struct err *e)
{
	int r = keep ? choose_numbers(s, s->numbers) : 0;

	free(list->numbers);
	list->n_numbers = 0;
	list->numbers = malloc(sizeof(s->numbers));
	if (r < 0 || !list->numbers)
		return err_sys(e, r < 0 ? r : -ENOMEM, "Cannot write %s", s->name);
	memcpy(list->numbers, s->numbers, sizeof(s->numbers));
	list->n_numbers = keep ? SERIES_NUMBERS : 1;
	return 0;
}

/* Renames @unfinished to the first free number. NFS has no RENAME_NOREPLACE. */
static int take_number(const struct series *s, const char *unfinished, uint64_t *ret)
{
	uint64_t numbers[SERIES_NUMBERS];
	int r;

	memcpy(numbers, s->numbers, sizeof(numbers));
	r = numbers[0] ? 0 : choose_numbers(s, numbers);
	if (r < 0)
		return r;
	for (unsigned int i = 0; i < SERIES_NUMBERS; i++) {
		const struct series_name name = member_name(s, numbers[i]);

		*ret = numbers[i];
		if (is_taken(s, name.s))
			continue;
		r = rename_durably(s, unfinished, name.s);
		if ((r != -EPERM && r != -EISDIR) || !is_taken(s, name.s))
			return r;
	}
	return -EEXIST;
}

/* Points NAME at @member. Others have seen the name @unfinished, so the new link gets another. */
static int link_member(const struct series *s, const char *member, const char *unfinished)
{
	struct series_name link;
	int r = check_replaceable(s, NULL);

	if (r < 0)
		return r;
	snprintf(link.s, sizeof(link.s), "%s", unfinished);
	write_random(link.s + strlen(link.s) - RANDOM_DIGITS);
	if (symlinkat(member, s->dir, link.s) < 0)
		return -errno;
	r = rename_durably(s, link.s, s->name);
	if (r < 0)
		unlinkat(s->dir, link.s, 0);
	return r;
}

static int add_member(const struct series *s, const char *unfinished, uint32_t keep, struct err *e)
{
	_cleanup_(members_done) struct members m = {0};
	uint64_t number = 0;
	int r = take_number(s, unfinished, &number);

	if (r < 0)
		return err_sys(e, r, "Cannot write %s", s->name);
	r = link_member(s, member_name(s, number).s, unfinished);
	if (r < 0 && !is_of_other_user(s, s->name))
		return err_sys(e, r, "Cannot write %s", s->name);
	if (members_find(&m, s) == 0 && members_newest(&m) == number) {
		remove_old_members(s, &m, keep);
		remove_old_shelves(s, &m);
	}
	if (r < 0)
		return err_set(e, r,
			       "Another user has taken the name %s, so no link leads to the newest "
			       "checkpoint; it is the %s.NUMBER of yours with the highest number",
			       s->name, s->name);
	return 0;
}

int series_publish_shelf(const struct series *s, const char *unfinished, uint64_t id, struct err *e)
{
	const int r = rename_durably(s, unfinished, shelf_name(s, id).s);

	return r < 0 ? err_sys(e, r, "Cannot write %s", s->name) : 0;
}

int series_publish(const struct series *s, const char *unfinished, uint32_t keep, struct err *e)
{
	int r;

	if (keep)
		return add_member(s, unfinished, keep, e);
	r = rename_durably(s, unfinished, s->name);
	return r < 0 ? err_sys(e, r, "Cannot write %s", s->name) : 0;
}
