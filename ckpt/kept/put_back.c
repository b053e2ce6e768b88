/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes, names and takes back the files of a restore; see put_back.h. */
#include "ckpt/kept/put_back.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "ckpt/kept/new_file.h"
#include "ckpt/kept/sqlite_inode.h"
#include "ckpt/kept/wording.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/name_list.h"
#include "common/pack.h"

#define BESIDE_MAX 99999u
#define STEM_MAX 230 /* leaves room for the suffix and its number */

/* The progress of one file. */
struct work {
	Kept__File *file;
	int fd;                /* of the new regular file */
	uint32_t temporary;    /* see new_file_temporary_name(); 0 while it has none */
	unsigned int beside;   /* see beside_name() */
	uint64_t beside_inode; /* if that file is a copy: see sqlite_inode.h */
	bool has_name;
	bool is_link; /* to a file that is still there */
};

struct put_back {
	const struct kept_restore *restore;
	put_back_read_fn *read;
	size_t count;
	struct work work[]; /* in the order of the list */
};

/* It is hidden, so that the job does not take it for one of its files. */
static struct kept_name beside_name(const struct work *w)
{
	struct kept_name name;

	snprintf(name.s, sizeof(name.s), ".%.*s.replaced-%u", STEM_MAX, basename(w->file->path),
		 w->beside);
	return name;
}

/* Checks each directory on the way again, because another user may have made one since the plan. */
static int open_parent(const struct put_back *p, const Kept__File *f)
{
	struct stat st;
	_cleanup_fd_ int dir = kept_look_up(p->restore->tree, "/", &st);

	for (const char *end = strchr(f->path + 1, '/'); dir >= 0 && end;
	     end = strchr(end + 1, '/')) {
		_cleanup_fd_ int above = steal_fd(&dir);
		const Kept__File *saved;
		char path[PATH_MAX];

		snprintf(path, sizeof(path), "%.*s", (int)(end - f->path), f->path);
		saved = kept_list_find(p->restore->list, path);
		dir = kept_look_up(above, basename(path), &st);
		if (dir >= 0 &&
		    (!saved || !S_ISDIR(st.st_mode) || !kept_is_trusted_owner(saved, st.st_uid)))
			return -EPERM;
	}
	return steal_fd(&dir);
}

/* ------------------------------------------------------------------ new files */

/* Makes a directory, a FIFO or a symbolic link. */
static int make_special(struct work *w, int dir)
{
	Kept__File *f = w->file;
	const char *name = basename(f->path);
	_cleanup_fd_ int fd = -1;
	struct stat st;
	int r;

	if (S_ISDIR(f->mode))
		r = mkdirat(dir, name, S_IRWXU);
	else if (S_ISLNK(f->mode))
		r = symlinkat(f->target, dir, name);
	else
		r = mkfifoat(dir, name, S_IRUSR | S_IWUSR);
	/* Jobs that are restored at the same time may share a directory. */
	if (r < 0 && (errno != EEXIST || !S_ISDIR(f->mode)))
		return -errno;
	fd = kept_look_up(dir, name, &st);
	if (fd < 0 || (st.st_mode ^ f->mode) & S_IFMT || st.st_uid != geteuid())
		return fd < 0 ? fd : -EEXIST;
	f->new_inode = file_inode(st.st_ino);
	w->has_name = r == 0;
	if (S_ISLNK(f->mode))
		return new_file_set_time(f, dir, name, AT_SYMLINK_NOFOLLOW);
	return w->has_name ? new_file_set_rights(f, fd, S_ISDIR(f->mode) ? S_IRWXU : 0) : 0;
}

/* Returns a descriptor if the file had another name, under which the job gets it too. */
static int open_hard_link(const struct put_back *p, struct work *w)
{
	const Kept__File *used = kept_find_other_name(p->restore->list, w->file);
	_cleanup_fd_ int fd = -1;
	struct stat st;

	if (used) {
		fd = kept_look_up(p->restore->tree, used->path, &st);
		w->is_link = fd >= 0 && file_inode(st.st_ino) == used->new_inode &&
			     kept_is_trusted_owner(used, st.st_uid);
		return w->is_link ? steal_fd(&fd) : -ESTALE;
	}
	for (const struct work *other = p->work; other < w; other++)
		if (kept_is_same_file(other->file, w->file))
			return fd_reopen(other->fd, O_PATH);
	return -ENOENT;
}

static int write_regular(const struct put_back *p, const struct work *w, struct err *e)
{
	const Kept__File *f = w->file;
	uint8_t origin[sizeof(uint64_t)];
	int r = ftruncate(w->fd, (off_t)f->size) < 0 ? -errno : 0;

	for (size_t i = 0; r == 0 && i < f->n_pieces; i++) {
		const uint8_t *data;

		r = p->read(p->restore->arg, f, i, &data, e);
		if (r == 0)
			r = new_file_write_piece(f, w->fd, i, data);
		if (r == 0)
			r = kept_pulse(p->restore);
	}
	if (r < 0)
		return r;
	le_put(origin, f->inode, sizeof(origin));
	if (f->uses & KEPT_WRITES || f->action == KEPT_ROLL_BACK)
		(void)fsetxattr(w->fd, KEPT_ORIGIN, origin, sizeof(origin), 0);
	return new_file_set_rights(f, w->fd, 0);
}

static int prepare(const struct put_back *p, struct work *w, int dir, struct err *e)
{
	if (!S_ISREG(w->file->mode))
		return make_special(w, dir);
	w->fd = open_hard_link(p, w);
	if (w->fd != -ENOENT || !w->file->has_sums)
		return w->fd < 0 ? w->fd : 0;
	w->fd = new_file_create(dir, &w->temporary);
	return w->fd < 0 ? w->fd : write_regular(p, w, e);
}

/* ------------------------------------------------------------------ their names */

/* An earlier roll-back may have left one, which belongs to another database. */
static bool has_journal_beside(const struct work *w, int dir)
{
	char name[2 * NAME_MAX];
	struct stat st;

	for (const char *const *suffix = kept_journal_suffixes; *suffix; suffix++) {
		snprintf(name, sizeof(name), "%s%s", beside_name(w).s, *suffix);
		if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0)
			return true;
	}
	return false;
}

static int link_beside(struct work *w, int fd, int dir)
{
	int r = -EEXIST;

	while (r == -EEXIST && w->beside++ < BESIDE_MAX)
		if (!has_journal_beside(w, dir))
			r = new_file_link(fd, dir, beside_name(w).s);
	return r;
}

static int link_present_beside(struct work *w, int dir)
{
	struct stat st;
	_cleanup_fd_ int old = kept_look_up(dir, basename(w->file->path), &st);

	if (old < 0 || file_inode(st.st_ino) != w->file->new_inode)
		return old < 0 ? old : -ESTALE;
	return link_beside(w, old, dir);
}

/* A journal that is newer than the checkpoint belongs to the database that is set aside. */
static int move_journals(const struct put_back *p, const struct work *w, int dir, bool back)
{
	for (const char *const *suffix = kept_journal_suffixes; *suffix; suffix++) {
		char path[PATH_MAX + NAME_MAX], beside[2 * NAME_MAX];
		const Kept__File *saved;
		const char *from, *to;
		struct stat st;

		snprintf(path, sizeof(path), "%s%s", w->file->path, *suffix);
		snprintf(beside, sizeof(beside), "%s%s", beside_name(w).s, *suffix);
		from = back ? beside : basename(path);
		to = back ? basename(path) : beside;
		saved = kept_list_find(p->restore->list, path);
		if ((saved && saved->state != KEPT_GONE) ||
		    fstatat(dir, from, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISREG(st.st_mode) ||
		    st.st_uid != w->file->uid)
			continue;
		if (linkat(dir, from, dir, to, 0) < 0 || unlinkat(dir, from, 0) < 0)
			return -errno;
	}
	return 0;
}

static int roll_back(const struct put_back *p, struct work *w, int dir)
{
	const struct kept_name temporary = new_file_temporary_name(arc4random());
	int r = link_present_beside(w, dir);

	if (r < 0)
		return r;
	FAIL_POINT("store/set-beside");
	r = new_file_link(w->fd, dir, temporary.s);
	if (r < 0) {
		unlinkat(dir, beside_name(w).s, 0);
		return r;
	}
	r = move_journals(p, w, dir, false);
	if (r == 0 && renameat(dir, temporary.s, dir, basename(w->file->path)) < 0)
		r = -errno;
	/* Through a broken link the rename may have happened, so the name beside it stays. */
	if (r < 0) {
		unlinkat(dir, temporary.s, 0);
		(void)move_journals(p, w, dir, true);
	}
	return r;
}

/* A database that is gone may have left newer journals. */
static int link_without_journals(const struct put_back *p, struct work *w, int dir)
{
	struct stat st;
	int r;

	do {
		if (w->beside++ == BESIDE_MAX)
			return -EEXIST;
	} while (has_journal_beside(w, dir) ||
		 fstatat(dir, beside_name(w).s, &st, AT_SYMLINK_NOFOLLOW) == 0);
	r = move_journals(p, w, dir, false);
	if (r == 0)
		r = new_file_link(w->fd, dir, basename(w->file->path));
	if (r < 0)
		(void)move_journals(p, w, dir, true);
	else if (has_journal_beside(w, dir))
		kept_list_warn(p->restore->list, "%.300s is put back; its later journal is in %s*",
			       w->file->path, beside_name(w).s);
	return r;
}

/* Its later value is of no use to anybody, so nothing stays beside it. */
static int replace_semaphore(const struct work *w, int dir)
{
	const char *name = basename(w->file->path);

	return unlinkat(dir, name, 0) < 0 ? -errno : new_file_link(w->fd, dir, name);
}

static int publish(const struct put_back *p, struct work *w, int dir, struct err *e)
{
	Kept__File *f = w->file;
	struct stat st;
	int r;

	if (w->fd < 0)
		return 0;
	if (fstat(w->fd, &st) < 0)
		return -errno;
	if (f->action == KEPT_ROLL_BACK && kept_is_own_semaphore(f))
		r = replace_semaphore(w, dir);
	else if (f->action == KEPT_ROLL_BACK)
		r = roll_back(p, w, dir);
	else if (p->restore->rolls_back)
		r = link_without_journals(p, w, dir);
	else
		r = new_file_link(w->fd, dir, basename(f->path));
	if (r < 0)
		return r;
	w->has_name = true;
	f->new_inode = file_inode(st.st_ino);
	if (w->beside && f->action == KEPT_ROLL_BACK)
		kept_list_warn(p->restore->list,
			       "%.300s is rolled back; its later contents are in %s", f->path,
			       beside_name(w).s);
	return 0;
}

/* Comes after the files in a directory, which change its time and need the right to write. */
static int finish(struct work *w, int dir)
{
	_cleanup_fd_ int fd = -1;
	struct stat st;

	w->fd = fd_close(w->fd);
	if (w->temporary)
		unlinkat(dir, new_file_temporary_name(w->temporary).s, 0);
	w->temporary = 0;
	if (!w->has_name || !S_ISDIR(w->file->mode))
		return 0;
	fd = kept_look_up(dir, basename(w->file->path), &st);
	if (fd < 0 || !S_ISDIR(st.st_mode) || file_inode(st.st_ino) != w->file->new_inode)
		return -ESTALE;
	return new_file_set_rights(w->file, fd, 0);
}

static int return_inode(const struct put_back *p, struct work *w, int dir, struct err *e)
{
	if (!w->beside || !(w->file->uses & KEPT_OVERWRITES))
		return 0;
	return sqlite_inode_return(p->restore, w->file, dir, beside_name(w).s, &w->beside_inode);
}

/* ------------------------------------------------------------------ the interface */

static int for_each(struct put_back *p,
		    int (*step)(const struct put_back *p, struct work *w, int dir, struct err *e),
		    struct err *e)
{
	for (struct work *w = p->work; w < p->work + p->count; w++) {
		_cleanup_fd_ int dir = open_parent(p, w->file);
		struct err why = {0};
		int r = dir < 0 ? dir : step(p, w, dir, &why);

		if (r == 0)
			r = kept_pulse(p->restore);
		if (r < 0)
			return err_set(e, r, "cannot put back %s: %s", w->file->path,
				       *why.text ? why.text : strerror(-r));
	}
	return 0;
}

/* A directory stands for all that is in it. */
static void tell_of_put_back(const struct put_back *p)
{
	Kept__List *list = p->restore->list;
	struct name_list certain = {0}, doubtful = {0};

	for (const struct work *w = p->work; w < p->work + p->count; w++) {
		const Kept__File *f = w->file, *dir = kept_list_parent(list, f);

		if (f->action == KEPT_PUT_BACK && !kept_is_own_semaphore(f) &&
		    !(dir && dir->action == KEPT_PUT_BACK))
			name_list_add(kept_may_be_of_others(f) ? &doubtful : &certain, f->path);
	}
	if (certain.len)
		kept_list_tell(list, true, KEPT_PUTS_BACK " %s", name_list_end(&certain));
	if (doubtful.len)
		kept_list_tell(list, true, KEPT_PUTS_BACK " %s" KEPT_IF_OF_OTHERS,
			       name_list_end(&doubtful));
}

int put_back_run(struct put_back *p, struct err *e)
{
	int r = for_each(p, prepare, e);

	if (r == 0) {
		FAIL_POINT("store/files-written");
		r = for_each(p, publish, e);
	}
	if (r == 0)
		r = for_each(p, return_inode, e);
	for (size_t i = p->count; i-- > 0;) {
		_cleanup_fd_ int dir = open_parent(p, p->work[i].file);
		const int finished = finish(&p->work[i], dir);

		if (r == 0 && finished < 0)
			r = err_sys(e, finished, "cannot put back %s", p->work[i].file->path);
		(void)kept_pulse(p->restore);
	}
	if (r == 0)
		tell_of_put_back(p);
	return r;
}

static void undo_names(struct put_back *p)
{
	for (size_t i = p->count; i-- > 0;) {
		struct work *w = &p->work[i];
		const char *name = basename(w->file->path);
		_cleanup_fd_ int dir = w->has_name ? open_parent(p, w->file) : -1;
		struct stat st;
		int r;

		if (dir < 0 || fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0 ||
		    file_inode(st.st_ino) != w->file->new_inode)
			continue;
		if (S_ISREG(st.st_mode) && !kept_looks_unchanged(w->file, &st) &&
		    !(w->is_link && st.st_nlink > 1))
			continue;
		if (w->beside_inode) {
			w->temporary = arc4random() | 1;
			if (linkat(dir, name, dir, new_file_temporary_name(w->temporary).s, 0) < 0)
				w->temporary = 0;
		}
		if (w->beside && w->file->action == KEPT_ROLL_BACK)
			r = renameat(dir, beside_name(w).s, dir, name);
		else
			r = unlinkat(dir, name, S_ISDIR(st.st_mode) ? AT_REMOVEDIR : 0);
		if (r == 0 && w->beside)
			(void)move_journals(p, w, dir, true);
	}
}

/* Time may run out during a copy, so each database first joins its journals again. */
void put_back_undo(struct put_back *p)
{
	undo_names(p);
	for (const struct work *w = p->work; w < p->work + p->count; w++) {
		_cleanup_fd_ int dir = w->temporary ? open_parent(p, w->file) : -1;
		const struct kept_name temporary = new_file_temporary_name(w->temporary);

		if (dir >= 0 && sqlite_inode_replace(p->restore, w->file, dir, temporary.s,
						     w->beside_inode) < 0)
			unlinkat(dir, temporary.s, 0);
	}
}

struct put_back *put_back_new(const struct kept_restore *restore, put_back_read_fn *read)
{
	const Kept__List *list = restore->list;
	struct put_back *p = calloc(1, sizeof(*p) + list->n_files * sizeof(*p->work));

	if (!p)
		return NULL;
	p->restore = restore;
	p->read = read;
	for (size_t i = 0; i < list->n_files; i++)
		if (list->files[i]->action == KEPT_PUT_BACK ||
		    list->files[i]->action == KEPT_ROLL_BACK)
			p->work[p->count++] = (struct work){.file = list->files[i], .fd = -1};
	return p;
}

void put_back_freep(struct put_back **p)
{
	free(*p);
}
