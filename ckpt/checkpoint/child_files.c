/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks and expires the files of a family's children; see child_files.h. */
#include "ckpt/checkpoint/child_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"

#define NUMBER_DIGITS 16

struct sweep {
	const struct series *series;
	struct series_name *unused; /* "" once a head has listed it */
	size_t count, capacity;
};

static sigset_t awaited;

void child_files_expect(void)
{
	sigemptyset(&awaited);
	sigaddset(&awaited, CHILD_FILES_SIGNAL);
	sigprocmask(SIG_BLOCK, &awaited, NULL);
}

int child_files_check(const struct series *s, const Mosix__CheckpointHead *head, struct err *e)
{
	for (size_t i = 0; i < head->n_children; i++) {
		_cleanup_(checkpoint_file_done) struct checkpoint_file f = CHECKPOINT_FILE_NULL;
		const int r = checkpoint_file_open(&f, s->dir, head->children[i], s->keys, e);

		if (r < 0)
			return err_wrap(e, r, "the checkpoint lacks a child of the job");
	}
	return 0;
}

int child_files_await(const struct series *s, const Mosix__CheckpointHead *head, struct err *e)
{
	if (TEMP_FAILURE_RETRY(sigwaitinfo(&awaited, NULL)) < 0)
		return err_sys(e, -errno, "cannot wait for the job's children");
	return child_files_check(s, head, e);
}

struct series_name child_files_root_name(const char *name)
{
	const char *infix = strrchr(name, '.');
	struct series_name root;

	snprintf(root.s, sizeof(root.s), "%.*s", infix ? (int)(infix - name) : 0, name);
	return root;
}

void child_files_remove(const struct series *s, const Mosix__CheckpointHead *head)
{
	for (size_t i = 0; head && i < head->n_children; i++)
		unlinkat(s->dir, head->children[i], 0);
}

static bool begins_with(const char *name, const char *start)
{
	return strncmp(name, start, strlen(start)) == 0;
}

/* Visits the user's regular files whose names begin with NAME, until @visit fails. */
static int each_file(struct sweep *w, int (*visit)(struct sweep *w, const char *name))
{
	const struct series *s = w->series;
	_cleanup_dir_ DIR *d = NULL;
	int r = fd_opendir(s->dir, ".", &d);

	while (r == 0) {
		const struct dirent *entry;
		struct stat st;

		errno = 0;
		entry = readdir(d);
		if (!entry)
			return -errno;
		if (!begins_with(entry->d_name, s->name))
			continue;
		if (fstatat(s->dir, entry->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0)
			r = errno == ENOENT ? 0 : -errno;
		else if (S_ISREG(st.st_mode) && st.st_uid == geteuid())
			r = visit(w, entry->d_name);
	}
	return r;
}

/* An unfinished one counts too. */
static bool is_of_child(const struct series *s, const char *name)
{
	const char *rest = name + strlen(s->name);

	return begins_with(rest, CHILD_FILE_INFIX) &&
	       strspn(rest + strlen(CHILD_FILE_INFIX), "0123456789abcdef") == NUMBER_DIGITS;
}

static int add_unused(struct sweep *w, const char *name)
{
	struct series_name copy;

	if (!is_of_child(w->series, name))
		return 0;
	snprintf(copy.s, sizeof(copy.s), "%s", name);
	return ARRAY_APPEND(w->unused, w->capacity, w->count, copy);
}

/* A head needs no signature here, because it can only keep files. */
static int spare_listed(struct sweep *w, const char *name)
{
	_cleanup_(checkpoint_head_done) struct checkpoint_head head = {0};
	_cleanup_fd_ int fd = -1;
	int r;

	/* A shelf has the head of a checkpoint that may be gone. */
	if (is_of_child(w->series, name) || begins_with(name + strlen(w->series->name), ".files-"))
		return 0;
	fd = openat(w->series->dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	r = checkpoint_head_read(&head, fd, name, NULL);
	if (r < 0)
		return r == -ENOMSG || r == -EBADMSG ? 0 : r;
	for (size_t i = 0; i < head.fields->n_children; i++)
		for (size_t k = 0; k < w->count; k++)
			if (begins_with(w->unused[k].s, head.fields->children[i]))
				w->unused[k].s[0] = '\0';
	return 0;
}

void child_files_sweep(const struct series *s)
{
	struct sweep w = {.series = s};

	if (each_file(&w, add_unused) == 0 && w.count && each_file(&w, spare_listed) == 0)
		for (size_t i = 0; i < w.count; i++)
			if (w.unused[i].s[0])
				unlinkat(s->dir, w.unused[i].s, 0);
	free(w.unused);
}
