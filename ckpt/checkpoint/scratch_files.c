/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists candidates as the user, searches the job's memory for their names as root, and then adds
 * the trees that it has found as the user again. See scratch_files.h.
 */
#include "ckpt/checkpoint/scratch_files.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "ckpt/criu/leftover_files.h"
#include "ckpt/memory/name_search.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/checkpoint/head.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "common/word_list.h"

#define SEARCH_MS 10000
#define ADD_MS 2000 /* remain for keeping what the search has found */
#define TOPS_MAX 64
#define OLD_DEPTH_MAX 2
/* Entries that are looked at: in one directory, and before or after the search of the memory. */
#define ENTRIES_MAX ((size_t)TEST_NUMBER("scratch/entries", 10000))
#define LOOKS_MAX (4 * ENTRIES_MAX)
#define ENVIRONMENT_MAX (2u << 20)
#define TICK_USEC 10000 /* the times of files lag behind the clock */

/* A directory precedes its entries, and the tops precede all others. */
struct candidate {
	char *path;
	size_t parent;
	unsigned int depth; /* 0 for a top */
	mode_t mode;
	bool has_birth;    /* @is_old is certain */
	bool is_old;       /* a directory from before the job's start */
	bool is_temporary; /* it lies below /tmp, /var/tmp or a $TMPDIR */
	bool is_private;   /* it or a new directory above has the mode that mktemp(1) gives */
	bool is_cut_short; /* some of its entries were not looked at */
	bool is_listed;    /* its entries are candidates */
	bool is_known;     /* the job knows its path, or has made a directory above it */
	bool is_guessed;   /* it knows only the pattern of the name */
};

struct search {
	const struct saved_job *job;
	struct candidate *list;
	size_t count, size, looks;
	int64_t end_ms;
	bool is_incomplete;
};

static void search_done(struct search *s)
{
	for (size_t i = 0; i < s->count; i++)
		free(s->list[i].path);
	free(s->list);
}

static int add_candidate(struct search *s, const char *path, struct candidate c)
{
	if (ARRAY_RESERVE(s->list, s->size, s->count + 1) < 0 || !(c.path = strdup(path)))
		return -ENOMEM;
	s->list[s->count++] = c;
	return 0;
}

static bool is_late(const struct search *s)
{
	return clock_ms() > s->end_ms;
}

static int as_user(struct search *s, int (*fn)(struct search *s))
{
	int r = file_user_become(s->job->user), back;

	if (r == 0)
		r = fn(s);
	back = file_user_become_root();
	return back < 0 ? back : r;
}

/* ------------------------------------------------------------------ where to look */

static int add_top(struct search *s, const char *path, bool is_temporary)
{
	if (s->job->dump->parks && !kept_is_volatile(path))
		return 0;
	for (size_t i = 0; i < s->count; i++) {
		if (strcmp(s->list[i].path, path) == 0) {
			s->list[i].is_temporary |= is_temporary;
			return 0;
		}
	}
	s->is_incomplete |= s->count == TOPS_MAX;
	if (*path != '/' || s->count == TOPS_MAX)
		return 0;
	return add_candidate(s, path,
			     (struct candidate){.mode = S_IFDIR,
						.is_old = true,
						.is_temporary = is_temporary,
						.is_known = true});
}

static int add_tops_of(struct search *s, pid_t pid)
{
	_cleanup_free_ char *env = NULL;
	char cwd[PATH_MAX] = "";
	size_t len = 0;
	int r = 0;

	(void)file_read_at(AT_FDCWD, proc_path(pid, "environ").s, ENVIRONMENT_MAX, &env, &len);
	for (size_t at = 0; at < len; at += strlen(env + at) + 1) {
		if (strncmp(env + at, "TMPDIR=", strlen("TMPDIR=")) == 0) {
			r = add_top(s, env + at + strlen("TMPDIR="), true);
			break;
		}
	}
	if (r == 0 && readlink(proc_path(pid, "cwd").s, cwd, sizeof(cwd) - 1) > 0)
		r = add_top(s, cwd, false);
	return r;
}

/* ------------------------------------------------------------------ candidates */

static bool is_recent(const struct search *s, struct statx_timestamp t)
{
	const int64_t since = (int64_t)s->job->dump->first_start_usec - TICK_USEC;

	return t.tv_sec > since / 1000000 ||
	       (t.tv_sec == since / 1000000 && t.tv_nsec / 1000 >= since % 1000000);
}

/* The environment names the user's credentials, which must not return once they are destroyed. */
static bool is_excluded(const char *name)
{
	static const char *const starts[] = {".mosix-", LEFTOVER_LINK, ".nfs",
					     "krb5cc",  "x509up_",     NULL};

	return !strcmp(name, ".") || !strcmp(name, "..") || word_list_has_prefix_of(starts, name);
}

/* Follows a link, since a series has one to its last file. */
static bool is_checkpoint(const struct search *s, const char *path)
{
	_cleanup_fd_ int place =
		open_resolved(s->job->root, path, O_PATH, RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS);
	_cleanup_fd_ int fd = -1;
	struct stat st;

	if (place >= 0 && fstat(place, &st) == 0 && S_ISREG(st.st_mode) && st.st_size)
		fd = fd_reopen(place, O_RDONLY | O_NONBLOCK);
	return checkpoint_has_magic(fd);
}

/* Each name that is not in the memory prolongs the search there to its end. */
static bool is_needless(const struct search *s, const char *path, mode_t mode)
{
	const Kept__File *listed = kept_list_find(s->job->list, path);
	const char *series = s->job->dump->address;

	if (!S_ISREG(mode) && !S_ISLNK(mode) && !S_ISFIFO(mode))
		return true;
	return (listed && listed->uses & KEPT_HELD) ||
	       (strstr(basename(path), series) && is_checkpoint(s, path));
}

static int add_entry(struct search *s, size_t parent, int dir, const char *path)
{
	struct candidate *above = &s->list[parent];
	struct candidate c = {.parent = parent, .depth = above->depth + 1, .has_birth = true};
	struct statx st;

	if (statx(dir, basename(path), AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT,
		  STATX_BASIC_STATS | STATX_BTIME, &st) < 0)
		return 0;
	/* The job may have moved older files into a directory that is certainly new. */
	if (above->is_old || !above->has_birth) {
		if (!is_recent(s, st.stx_ctime)) {
			above->is_old = true;
			return 0;
		}
		c.has_birth = st.stx_mask & STATX_BTIME && st.stx_btime.tv_sec;
		c.is_old = c.has_birth && !is_recent(s, st.stx_btime);
	}
	c.mode = st.stx_mode;
	c.is_temporary = above->is_temporary;
	if (st.stx_uid != s->job->user->uid || st.stx_attributes & STATX_ATTR_MOUNT_ROOT ||
	    (!S_ISDIR(c.mode) && (c.is_old || is_needless(s, path, c.mode))))
		return 0;
	return add_candidate(s, path, c);
}

static int list_directory(struct search *s, size_t index)
{
	char plain[PATH_MAX], path[PATH_MAX];
	_cleanup_fd_ int place = -1;
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *d;
	int r = 0;

	s->list[index].is_cut_short = !s->looks;
	if (s->looks && saved_job_find_directory(s->job, s->list[index].path, 0, plain) == 0 &&
	    saved_job_is_home_path(s->job, plain))
		place = leftover_open_dir(s->job->root, plain);
	if (place < 0 || fd_opendir(place, ".", &dir) < 0)
		return 0;
	for (size_t left = ENTRIES_MAX; r == 0 && (d = readdir(dir)); left--, s->looks--) {
		if (!left || !s->looks || is_late(s)) {
			s->list[index].is_cut_short = true;
			return 0;
		}
		if (!is_excluded(d->d_name) &&
		    snprintf(path, sizeof(path), "%s/%s", plain[1] ? plain : "", d->d_name) <
			    PATH_MAX)
			r = add_entry(s, index, place, path);
	}
	s->list[index].is_listed = true;
	return r;
}

static int list_candidates(struct search *s)
{
	int r = 0;

	s->looks = LOOKS_MAX;
	for (size_t i = 0; r == 0 && i < s->count && !is_late(s); i++) {
		const struct candidate c = s->list[i];

		if (S_ISDIR(c.mode) && c.depth <= OLD_DEPTH_MAX && (c.is_old || !c.has_birth))
			r = list_directory(s, i);
	}
	s->is_incomplete |= is_late(s);
	return r;
}

/* ------------------------------------------------------------------ which are the job's */

static bool has_private_mode(const struct candidate *c)
{
	return !(c->mode & (S_IRWXG | S_IRWXO));
}

static bool needs_name(const struct search *s, const struct candidate *c)
{
	return c->depth && s->list[c->parent].is_old;
}

static int find_names(struct search *s, const pid_t *pids, size_t pid_count)
{
	_cleanup_free_ struct sought_name *names = calloc(s->count + 1, sizeof(*names));
	_cleanup_free_ size_t *owners = calloc(s->count + 1, sizeof(*owners));
	size_t count = 0;
	int r;

	if (!names || !owners)
		return -ENOMEM;
	for (size_t i = 0; i < s->count; i++) {
		const struct candidate *c = &s->list[i];

		if (needs_name(s, c)) {
			owners[count] = i;
			names[count++].name = basename(c->path);
		}
	}
	r = count ? name_search(pids, pid_count, names, count) : 0;
	for (size_t i = 0; i < count; i++) {
		struct candidate *c = &s->list[owners[i]];

		c->is_guessed = !names[i].is_found && names[i].has_pattern && c->is_temporary &&
				S_ISREG(c->mode);
		c->is_known = names[i].is_found || c->is_guessed;
		s->is_incomplete |= r > 0 && !c->is_known && !c->is_old &&
				    (c->is_temporary || has_private_mode(c));
	}
	return r < 0 ? r : 0;
}

/* Sibling jobs may share a new directory of results, or read one another's files. */
static int keep(const struct search *s, const struct candidate *c)
{
	unsigned int uses = KEPT_SCRATCH;

	if ((S_ISREG(c->mode) || S_ISLNK(c->mode)) && is_checkpoint(s, c->path))
		return 0;
	if (c->is_guessed)
		uses |= KEPT_GUESSED;
	else if (c->is_temporary && c->is_private)
		uses |= KEPT_OWN;
	return kept_list_add(s->job->list, c->path, uses, NULL);
}

static int add_known(struct search *s)
{
	int r = 0;

	s->end_ms = MAX(s->end_ms, clock_ms() + ADD_MS);
	s->looks = LOOKS_MAX;
	for (size_t i = 0; r == 0 && i < s->count && !is_late(s); i++) {
		struct candidate *c = &s->list[i];

		c->is_known = s->list[c->parent].is_known && (c->is_known || !needs_name(s, c));
		if (c->is_known && !c->is_old) {
			c->is_private = s->list[c->parent].is_private || has_private_mode(c);
			r = c->is_guessed ? 0 : keep(s, c);
			if (r == 0 && S_ISDIR(c->mode) && !c->is_listed)
				r = list_directory(s, i); /* moves the list */
		}
		s->is_incomplete |= s->list[i].is_known && s->list[i].is_cut_short;
	}
	/* These may be another program's, so they must not fill the list before the job's own. */
	for (size_t i = 0; r == 0 && i < s->count && !is_late(s); i++)
		if (s->list[i].is_guessed && s->list[i].is_known && !s->list[i].is_old)
			r = keep(s, &s->list[i]);
	s->is_incomplete |= is_late(s);
	return r == -E2BIG ? 0 : r;
}

int scratch_files_add(const struct saved_job *job)
{
	_cleanup_(search_done) struct search s = {.job = job, .end_ms = clock_ms() + SEARCH_MS};
	_cleanup_free_ pid_t *pids = NULL;
	int n, r;

	if (!job->dump->first_start_usec)
		return 0; /* the job comes from a checkpoint that lacks it */
	n = tasks_list(job->dump->cgroup, &pids);
	r = n < 0 ? n : add_top(&s, "/tmp", true);
	if (r == 0)
		r = add_top(&s, "/var/tmp", true);
	if (r == 0)
		r = add_top(&s, "/dev/shm", true);
	for (int i = 0; r == 0 && i < n; i++)
		r = add_tops_of(&s, pids[i]);
	if (r == 0)
		r = as_user(&s, list_candidates);
	if (r == 0)
		r = find_names(&s, pids, (size_t)n);
	if (r == 0)
		r = as_user(&s, add_known);
	if (s.is_incomplete)
		kept_list_warn(
			job->list,
			"the checkpoint may lack some of the job's temporary "
			"files, because its directories or its memory were too large to search");
	return r;
}
