/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks up the names of sockets and pipes in files.img, as the job's user; see taken_names.h. */
#include "ckpt/checkpoint/taken_names.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <linux/openat2.h>

#include "ckpt/checkpoint/special_files.h"
#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/sockets/named_sockets.h"
#include "ckpt/state/bound_names.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/system/proc_files.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

struct file_key {
	dev_t dev;
	ino_t inode;
};

/* A file that has one of the names today. */
struct holder {
	struct file_key key;
	bool is_reported;
	UT_hash_handle hh;
	char path[];
};

struct check {
	const struct taken_names_job *job;
	struct findings *findings;
	struct holder *holders;
	uint32_t *nameless; /* sorted: the entries of files that had lost their name */
	size_t nameless_count, nameless_size;
	bool has_pipes;
};

static void report(const struct check *c, struct holder *h, const char *kind, const char *problem)
{
	struct err e;

	err_set(&e, 0, "the job's %s %s %s", kind, h->path, problem);
	if (!h->is_reported)
		c->findings->add(c->findings, true, e.text);
	h->is_reported = true;
}

static bool is_bound_at_home(const struct taken_names_job *job, const struct holder *h)
{
	const uint64_t key = bound_names_key(h->path, h->key.inode);

	for (size_t i = 0; i < job->home_socket_count; i++)
		if (job->home_sockets[i] == key)
			return true;
	return false;
}

/* Nobody asks a third node. But the saved job's socket was no newer than its directory. */
static void warn_if_newer(const struct check *c, const struct holder *h, const struct stat *st)
{
	const Kept__File *dir;
	char path[PATH_MAX];
	struct err e;

	snprintf(path, sizeof(path), "%.*s", (int)(basename(h->path) - h->path) - 1, h->path);
	dir = kept_list_find(c->job->kept, path);
	if (!dir || kept_time_ns(st->st_mtim) <= dir->mtime_ns)
		return;
	err_set(&e, 0,
		"the restore replaces the socket %s, which is newer than the checkpoint; if "
		"another job listens there, start that job again",
		h->path);
	c->findings->add(c->findings, false, e.text);
}

static void check_socket(const struct check *c, struct holder *h, int file, const struct stat *st)
{
	if (!S_ISSOCK(st->st_mode) || st->st_uid != c->job->tree.user.uid)
		report(c, h, "socket", "has been replaced by another file; remove that file");
	else if (c->job->original_runs)
		report(c, h, "socket", "is in use; end the original job first");
	else if (is_bound_at_home(c->job, h) || !named_sockets_is_dead(file))
		report(c, h, "socket", "is in use; end the program that listens there");
	else if (c->job->home_socket_count == BOUND_NAMES_MAX)
		report(c, h, "socket", "may be in use; restore the job at home");
	else
		warn_if_newer(c, h, st);
}

/* Runs as the user. A name that the user cannot reach is safe from criu too. */
static int look_up(struct check *c, int top, const char *path, const char *rest, bool is_socket)
{
	_cleanup_fd_ int file = open_resolved(top, rest, O_PATH | O_NOFOLLOW,
					      RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS);
	struct file_key key;
	struct holder *h;
	struct stat st;

	if (file < 0 || fstat(file, &st) < 0)
		return 0;
	key = (struct file_key){st.st_dev, st.st_ino};
	/* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): all bytes are set */
	HASH_FIND(hh, c->holders, &key, sizeof(key), h);
	if (h)
		return 0;
	h = calloc(1, sizeof(*h) + strlen(path) + 1);
	if (!h)
		return -ENOMEM;
	h->key = key;
	memcpy(h->path, path, strlen(path) + 1);
	HASH_ADD(hh, c->holders, key, sizeof(key), h);
	if (!h->hh.tbl) {
		free(h);
		return -ENOMEM;
	}
	if (is_socket)
		check_socket(c, h, file, &st);
	else if (c->job->original_runs)
		report(c, h, "named pipe", "is in use; end the original job first");
	c->has_pipes |= !is_socket;
	return 0;
}

static int check_name(struct check *c, const char *path, bool is_socket)
{
	const struct job_tree *tree = &c->job->tree;
	const Worker__Mount *m = job_tree_mount_of(tree->mounts, tree->mount_count, path);
	const char *from = c->job->home_root ? c->job->home_root : tree->root, *rest = path;
	_cleanup_fd_ int top = -1;
	int r, back;

	if (path_is_of_node(path) && !(m && m->of_home))
		return 0; /* only the job sees it */
	if (m && !c->job->home_root) {
		from = m->source;
		rest += strlen(m->mountpoint);
	}
	top = open(from, O_PATH | O_CLOEXEC);
	if (top < 0)
		return 0;
	r = file_user_become(&tree->user);
	if (r == 0)
		r = look_up(c, top, path, rest, is_socket);
	back = file_user_become_root();
	return back < 0 ? back : r;
}

static int compare_ids(const void *first, const void *second)
{
	const uint32_t a = *(const uint32_t *)first, b = *(const uint32_t *)second;

	return (a > b) - (a < b);
}

static int add_nameless(ProtobufCMessage *m, void *arg)
{
	struct check *c = arg;

	return ARRAY_APPEND(c->nameless, c->nameless_size, c->nameless_count,
			    ((Image__Remap *)m)->orig_id);
}

static int check_entry(ProtobufCMessage *m, void *arg)
{
	const Image__File *f = (Image__File *)m;
	struct check *c = arg;
	char path[PATH_MAX];

	if (special_files_socket_path(f->usk, path))
		return check_name(c, path, true);
	if (!f->reg || !f->reg->name || !S_ISFIFO(f->reg->mode) ||
	    (c->nameless &&
	     bsearch(&f->id, c->nameless, c->nameless_count, sizeof(f->id), compare_ids)))
		return 0;
	return check_name(c, f->reg->name, false);
}

#define PIPE_IS_OPEN "is in use; end the program that has it open"

/* A named pipe joins only the processes of one node. */
static int check_open_file(void *arg, const struct proc_file *file)
{
	const struct file_key key = {file->dev, file->ino};
	const struct check *c = arg;
	struct holder *h;

	/* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): all bytes are set */
	HASH_FIND(hh, c->holders, &key, sizeof(key), h);
	if (h && file->is_pipe)
		report(c, h, "named pipe", PIPE_IS_OPEN);
	return 0;
}

static int check_pipes(struct check *c)
{
	if (!c->job->is_pipe_open)
		return proc_files_of_others(check_open_file, c);
	for (struct holder *h = c->holders; h; h = h->hh.next)
		if (c->job->is_pipe_open(h->key.dev, h->key.inode))
			report(c, h, "named pipe", PIPE_IS_OPEN);
	return 0;
}

int taken_names_find(const struct taken_names_job *job, struct findings *findings)
{
	struct check c = {.job = job, .findings = findings};
	struct holder *h, *next;
	int r = image_edit(job->images, "remap-fpath.img", IMAGE_MAGIC_REMAP_FPATH,
			   &image__remap__descriptor, add_nameless, &c);

	if (c.nameless)
		qsort(c.nameless, c.nameless_count, sizeof(*c.nameless), compare_ids);
	if (r == 0 || r == -ENOENT)
		r = image_edit(job->images, "files.img", IMAGE_MAGIC_FILES,
			       &image__file__descriptor, check_entry, &c);
	if (r == 0 && c.has_pipes)
		r = check_pipes(&c);
	HASH_ITER (hh, c.holders, h, next) {
		HASH_DEL(c.holders, h);
		free(h);
	}
	free(c.nameless);
	return r;
}

struct first_finding {
	struct findings findings;
	struct err obstacle, warning;
};

static void keep_first(struct findings *findings, bool is_obstacle, const char *text)
{
	struct first_finding *first = (struct first_finding *)findings;
	struct err *e = is_obstacle ? &first->obstacle : &first->warning;

	if (!*e->text)
		err_set(e, 0, "%s", text);
}

int taken_names_check(const struct taken_names_job *job, struct err *e)
{
	struct first_finding first = {.findings.add = keep_first};
	const int r = taken_names_find(job, &first.findings);

	if (r < 0)
		return err_sys(e, r, "cannot check the names of the job's sockets and pipes");
	if (*first.obstacle.text)
		return err_set(e, -EADDRINUSE, "%s", first.obstacle.text);
	*e = first.warning;
	return *e->text != '\0';
}
