/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * "mosix-store hold": keeps the files of a parked job open, and follows their names (holder.h). It
 * is root only for its own files in PARKED_DIR, and uses the job's as the job's user.
 */
#include "ckpt/checkpoint/holder.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "ckpt/checkpoint/parked_image.h"
#include "ckpt/kept/plan.h"
#include "ckpt/kept/stand_in.h"
#include "ckpt/kept/survey.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/file_birth.h"
#include "common/files/identity.h"
#include "common/net/message.h"
#include "common/system/proc.h"

#define LOOK_SECONDS 2 /* a power cut loses the renames of this time */

struct holder {
	const Mosix__JobSpec *spec;
	int root, dir, lock;
	struct series_name question, answer;
	Kept__List *list;
	int *fds;        /* for each file in the list; -1 if it is out of reach */
	bool is_changed; /* the list differs from the answer on disk */
};

/* ------------------------------------------------------------------ one file */

static const char *name_of(const Kept__File *f)
{
	return f->new_path ? f->new_path : f->path;
}

static void set_name(struct holder *h, Kept__File *f, const char *name)
{
	char *copy;

	if (strcmp(name, name_of(f)) == 0)
		return;
	copy = strdup(name);
	if (!copy)
		return;
	free(f->new_path);
	f->new_path = copy;
	if (strcmp(name, f->path) == 0)
		free(steal_ptr(f->new_path));
	/* One that the user has renamed is the user's. */
	f->is_stand_in = f->is_stand_in && stand_in_has_name(name);
	h->is_changed = true;
}

/* @error is 0 if the job can get the file. In same_trees, another node's copy may serve too. */
static void set_state(Kept__File *f, int error)
{
	struct err e;

	f->state = error ? KEPT_UNREACHABLE : KEPT_SAME;
	free(steal_ptr(f->remark));
	if (!error || f->uses & KEPT_OF_NODE)
		return;
	if (error == -ESTALE)
		err_set(&e, 0, "its file %s was replaced while its home did not hold it",
			name_of(f));
	else
		err_sys(&e, error, "its home cannot keep its file %s", name_of(f));
	f->remark = strdup(e.text);
}

static int64_t birth_of(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && S_ISREG(st.st_mode) ? file_birth_here(fd) : 0;
}

/*
 * Opens @name as the file @f, and for reading if it can, since the user may lose that right. While
 * no holder runs, another file can get the inode number. Returns a descriptor or a negative errno.
 */
static int open_file(const struct holder *h, Kept__File *f, const char *name)
{
	struct stat st;
	_cleanup_fd_ int found = kept_look_up(h->root, name, &st);
	int readable;

	if (found < 0)
		return found;
	if ((f->inode && f->inode != file_inode(st.st_ino)) ||
	    (f->birth_ns && f->birth_ns != birth_of(found)))
		return -ESTALE;
	f->inode = file_inode(st.st_ino);
	f->has_birth_ns = true;
	f->birth_ns = birth_of(found);
	readable = S_ISREG(st.st_mode) ? fd_reopen(found, O_RDONLY) : -1;
	return readable < 0 ? steal_fd(&found) : readable;
}

static int take_file(struct holder *h, size_t i)
{
	Kept__File *f = h->list->files[i];
	int fd = open_file(h, f, name_of(f));

	if (fd < 0 && f->new_path)
		fd = open_file(h, f, f->path);
	if (fd < 0)
		return fd;
	h->fds[i] = fd;
	return 0;
}

/* Notes the name under which Linux last knew the file, even if it is deleted. */
static void follow_name(struct holder *h, size_t i)
{
	char name[PATH_MAX + 1] = "";
	struct stat st;

	if (h->fds[i] < 0 || readlink(fd_link(h->fds[i]).s, name, PATH_MAX) <= 0 || *name != '/')
		return;
	/* A user can also give a file a name that ends in PROC_DELETED. */
	if (name[proc_name_length(name)] && lstat(name, &st) < 0)
		name[proc_name_length(name)] = '\0';
	set_name(h, h->list->files[i], name);
}

static bool is_same_file(int fd, const struct stat *st)
{
	struct stat own;

	return fstat(fd, &own) == 0 && own.st_dev == st->st_dev && own.st_ino == st->st_ino;
}

static bool has_its_name(const struct holder *h, size_t i)
{
	struct stat st;
	_cleanup_fd_ int found = kept_look_up(h->root, name_of(h->list->files[i]), &st);

	return found >= 0 && is_same_file(h->fds[i], &st);
}

static int hold_stand_in(struct holder *h, size_t i, const char *path)
{
	Kept__File *f = h->list->files[i];
	Kept__File stand_in = KEPT__FILE__INIT;
	const int fd = open_file(h, &stand_in, path);

	if (fd < 0)
		return fd;
	close(h->fds[i]);
	h->fds[i] = fd;
	f->inode = stand_in.inode;
	f->birth_ns = stand_in.birth_ns;
	f->has_is_stand_in = f->is_stand_in = true;
	set_name(h, f, path);
	return 0;
}

/* The job may hold a deleted file under several of its former names. They share the stand-in. */
static int replace_file(struct holder *h, size_t i)
{
	const Kept__File *f = h->list->files[i];
	const uint64_t inode = f->inode;
	char path[PATH_MAX];
	struct stat st;
	int r;

	if (fstat(h->fds[i], &st) < 0)
		return -errno;
	r = stand_in_make(h->root, f, h->fds[i], name_of(f), path);
	for (size_t k = i + 1; r == 0 && !st.st_nlink && k < h->list->n_files; k++)
		if (h->list->files[k]->inode == inode && is_same_file(h->fds[k], &st))
			r = hold_stand_in(h, k, path);
	return r < 0 ? r : hold_stand_in(h, i, path);
}

/* ------------------------------------------------------------------ all files */

static void take_files(struct holder *h)
{
	for (size_t i = 0; i < h->list->n_files; i++)
		if (h->fds[i] < 0)
			set_state(h->list->files[i], take_file(h, i));
	h->is_changed = true;
}

static void follow_names(struct holder *h)
{
	for (size_t i = 0; i < h->list->n_files; i++)
		follow_name(h, i);
}

/* Makes sure that each file has a name. */
static void name_files(struct holder *h)
{
	take_files(h);
	follow_names(h);
	for (size_t i = 0; i < h->list->n_files; i++)
		if (h->fds[i] >= 0)
			set_state(h->list->files[i], has_its_name(h, i) ? 0 : replace_file(h, i));
}

static void remove_stand_ins(struct holder *h)
{
	follow_names(h);
	for (size_t i = 0; i < h->list->n_files; i++)
		if (h->list->files[i]->is_stand_in && has_its_name(h, i))
			(void)stand_in_remove(AT_FDCWD, name_of(h->list->files[i]));
}

/* Unlike a change of the file system's IDs, this also gives up root's right to exceed quotas. */
static void as_user(struct holder *h, void (*fn)(struct holder *h))
{
	if (seteuid(h->spec->uid) < 0)
		_exit(1);
	fn(h);
	if (seteuid(0) < 0)
		_exit(1);
}

/* ------------------------------------------------------------------ the process */

/* A stand-in would be the user's, so mosix-init gets none; see ckpt/files/former_init.h. */
static void drop_others(const struct holder *h)
{
	Kept__List *list = h->list;
	size_t count = 0;

	for (size_t i = 0; i < list->n_files; i++) {
		Kept__File *f = list->files[i];

		if (!(f->uses & KEPT_HELD) || f->uses & KEPT_INIT ||
		    (f->uses & KEPT_OF_NODE && !kept_is_in_same_trees(h->spec, f))) {
			msg_free(f);
			continue;
		}
		if (f->uses & KEPT_OF_NODE)
			f->inode = 0;
		list->files[count++] = f;
	}
	list->n_files = count;
}

static int read_list(struct holder *h, const char *name)
{
	h->list = holder_read_list(h->dir, h->answer.s);
	if (!h->list) {
		h->list = holder_read_list(h->dir, name);
		if (!h->list)
			return -EBADMSG;
		drop_others(h);
	}
	h->fds = calloc(h->list->n_files + 1, sizeof(*h->fds));
	if (!h->fds)
		return -ENOMEM;
	memset(h->fds, -1, h->list->n_files * sizeof(*h->fds));
	return 0;
}

static int set_up(struct holder *h, const char *name, sigset_t *signals)
{
	struct flock whole = {.l_type = F_WRLCK};

	snprintf(h->question.s, sizeof(h->question.s), "%s" PARKED_QUESTION, name);
	snprintf(h->answer.s, sizeof(h->answer.s), "%s" PARKED_ANSWER, name);
	sigemptyset(signals);
	sigaddset(signals, SIGIO);
	sigaddset(signals, SIGTERM);
	sigprocmask(SIG_SETMASK, signals, NULL);
	h->dir = open(PARKED_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (h->dir < 0)
		return errno > 0 ? -errno : -EIO;
	h->lock = openat(h->dir, name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	if (h->lock < 0 || fcntl(h->lock, F_OFD_SETLK, &whole) < 0 ||
	    setgroups(h->spec->n_groups, h->spec->groups) < 0 || setegid(h->spec->gid) < 0)
		return -errno;
	/* There may be more parked jobs than root may have instances of inotify. */
	(void)fcntl(h->dir, F_NOTIFY, DN_CREATE | DN_DELETE | DN_RENAME | DN_MULTISHOT);
	return read_list(h, name);
}

static void look(struct holder *h, bool must_name)
{
	uint64_t question = h->list->question;

	(void)file_read_number(h->dir, h->question.s, 10, &question);
	as_user(h, must_name || question != h->list->question ? name_files : follow_names);
	h->list->has_question = true;
	h->list->question = question;
}

static bool is_needed(const struct holder *h)
{
	struct stat st;

	return h->lock >= 0 && (fstat(h->lock, &st) < 0 || st.st_nlink);
}

int holder_run(struct store *s)
{
	struct holder h = {.spec = s->request->spec, .root = s->tree_fd};
	sigset_t signals;
	int signal = 0, r = set_up(&h, basename(s->request->path), &signals);

	if (r < 0)
		return r;
	(void)prctl(PR_SET_NAME, "mosix-holder");
	as_user(&h, take_files);
	while (is_needed(&h)) {
		/* Home shuts down, and a deleted file would end with this process. */
		look(&h, signal == SIGTERM);
		r = h.is_changed ? holder_write_list(h.dir, h.answer.s, h.list) : 0;
		h.is_changed = r < 0;
		if (signal == SIGTERM)
			return r;
		/* A write that fails on a full disk wakes us too. */
		if (r < 0)
			sleep(LOOK_SECONDS);
		signal = sigtimedwait(&signals, NULL, &(struct timespec){LOOK_SECONDS, 0});
	}
	as_user(&h, remove_stand_ins);
	(void)unlinkat(h.dir, h.question.s, 0);
	(void)unlinkat(h.dir, h.answer.s, 0);
	return 0;
}
