/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Records and compares the files behind /proc/PID/fd, map_files, cwd, root and exe. Fails the
 * restore if one is a different file, or if the user who restores a checkpoint may no longer open
 * it. See open_files.h.
 */
#include "ckpt/state/open_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/mountinfo.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

#define INODE_MASK ((1ull << 48) - 1) /* mosix-mfs marks the node in the higher bits */

/*
 * A place says where a process holds a file: a descriptor number, or one of these flags and a
 * value.
 */
#define PLACE_MAPPING (1ull << 63) /* the value is the mapping's start address */
#define PLACE_LINK (1ull << 62)    /* the value is an index into links[] */

static const char *const links[] = {"cwd", "root", "exe"};
#define LINK_COUNT (sizeof(links) / sizeof(*links))

struct mapping {
	uint64_t start, end;
	uint64_t file; /* the same for neighbours that map the same file */
	bool shared;   /* it may allow writes that its neighbour does not */
};

struct process {
	int proc; /* /proc/PID */
	struct mapping *maps;
	size_t map_count, map_size;
};

/* ------------------------------------------------------------------ mounts */

/* The ids of the mounts that hold files of the home node. */
struct home_mounts {
	uint64_t *list;
	size_t count;
};

static bool is_of_home(const struct open_files_job *job, const char *point)
{
	if (strcmp(point, "/") == 0)
		return true;
	for (size_t i = 0; i < job->mount_count; i++) {
		if (job->mounts[i]->of_home && strcmp(job->mounts[i]->mountpoint, point) == 0)
			return true;
	}
	return false;
}

const Worker__Mount *open_files_mount(const struct open_files_job *job, const char *name)
{
	const Worker__Mount *mount = NULL;
	size_t best = 0;

	for (size_t i = 0; i < job->mount_count; i++) {
		const char *point = job->mounts[i]->mountpoint;
		size_t len = strlen(point);

		if (len < best || strncmp(name, point, len) != 0 || (name[len] && name[len] != '/'))
			continue;
		best = len;
		mount = job->mounts[i];
	}
	return mount;
}

bool open_files_covers(const struct open_files_job *job, const char *name)
{
	const Worker__Mount *mount = open_files_mount(job, name);

	return !mount || mount->of_home;
}

static int find_home_mounts(const struct open_files_job *job, struct home_mounts *ret)
{
	_cleanup_free_ char *text = NULL;
	int r = mountinfo_read(job->init, &text);
	char *rest = text;
	struct mountinfo m;
	size_t size = 0;

	if (r < 0)
		return r;
	while ((r = mountinfo_next(&rest, &m)) > 0) {
		if (!is_of_home(job, m.point))
			continue;
		if (ARRAY_RESERVE(ret->list, size, ret->count + 1) < 0)
			return -ENOMEM;
		ret->list[ret->count++] = m.id;
	}
	return r;
}

static bool has_mount(const struct home_mounts *m, uint64_t number)
{
	for (size_t i = 0; i < m->count; i++) {
		if (m->list[i] == number)
			return true;
	}
	return false;
}

/* ------------------------------------------------------------------ processes */

static int add_mapping(void *arg, const struct proc_mapping *m)
{
	struct process *p = arg;

	if (!m->inode)
		return 0;
	if (ARRAY_RESERVE(p->maps, p->map_size, p->map_count + 1) < 0)
		return -ENOMEM;
	p->maps[p->map_count++] =
		(struct mapping){m->start, m->end, m->inode ^ (uint64_t)m->dev << 32, m->shared};
	return 0;
}

static int process_open(pid_t pid, struct process *ret)
{
	char path[32];

	*ret = (struct process){.proc = -1};
	snprintf(path, sizeof(path), "/proc/%d", (int)pid);
	ret->proc = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (ret->proc < 0)
		return -errno;
	return proc_maps_each(pid, add_mapping, ret);
}

static void process_close(struct process *p)
{
	fd_close(p->proc);
	free(p->maps);
}

/* True if @error means that the process has exited or has already released its files. */
static bool is_process_gone(int error)
{
	return error == -ENOENT || error == -ESRCH || error == -EACCES;
}

/* ------------------------------------------------------------------ places */

struct place_path {
	char path[64]; /* below /proc/PID */
};

static const struct mapping *mapping_at(const struct process *p, uint64_t address)
{
	size_t low = 0, high = p->map_count;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (p->maps[middle].end <= address)
			low = middle + 1;
		else
			high = middle;
	}
	return low < p->map_count && p->maps[low].start <= address ? &p->maps[low] : NULL;
}

static bool place_path(const struct process *p, uint64_t place, struct place_path *ret)
{
	const struct mapping *m;

	if (place & PLACE_MAPPING) {
		m = mapping_at(p, place & ~PLACE_MAPPING);
		if (!m)
			return false;
		snprintf(ret->path, sizeof(ret->path), "map_files/%lx-%lx", m->start, m->end);
	} else if (place & PLACE_LINK) {
		if ((place & ~PLACE_LINK) >= LINK_COUNT)
			return false;
		snprintf(ret->path, sizeof(ret->path), "%s", links[place & ~PLACE_LINK]);
	} else {
		snprintf(ret->path, sizeof(ret->path), "fd/%lu", place);
	}
	return true;
}

/* Gets the cached attributes of the file at @place, without asking a file server. */
static int stat_place(const struct process *p, uint64_t place, struct statx *ret)
{
	struct place_path at;

	if (!place_path(p, place, &at))
		return -ENOENT;
	return statx(p->proc, at.path, AT_STATX_DONT_SYNC, STATX_BASIC_STATS | STATX_MNT_ID, ret) <
			       0
		       ? -errno
		       : 0;
}

/* ------------------------------------------------------------------ the source */

struct record {
	const struct home_mounts *mounts;
	const struct process *process;
	Worker__OpenFiles *files;
	size_t places_size, inodes_size;
};

static int add_place(struct record *rec, uint64_t place)
{
	Worker__OpenFiles *f = rec->files;
	struct statx st;

	if (stat_place(rec->process, place, &st) < 0 || !st.stx_nlink ||
	    !has_mount(rec->mounts, st.stx_mnt_id))
		return 0;
	if (ARRAY_RESERVE(f->places, rec->places_size, f->n_places + 1) < 0 ||
	    ARRAY_RESERVE(f->inodes, rec->inodes_size, f->n_inodes + 1) < 0)
		return -ENOMEM;
	f->places[f->n_places++] = place;
	f->inodes[f->n_inodes++] = st.stx_ino & INODE_MASK;
	return 0;
}

static int add_descriptors(struct record *rec)
{
	_cleanup_dir_ DIR *d = NULL;
	struct dirent *e;
	int r = fd_opendir(rec->process->proc, "fd", &d);

	while (r == 0 && (e = readdir(d))) {
		if (*e->d_name != '.')
			r = add_place(rec, strtoull(e->d_name, NULL, 10));
	}
	return r;
}

static int add_mappings(struct record *rec)
{
	const struct process *p = rec->process;
	int r = 0;

	for (size_t i = 0; r == 0 && i < p->map_count; i++) {
		if (i == 0 || p->maps[i].shared || p->maps[i].file != p->maps[i - 1].file)
			r = add_place(rec, PLACE_MAPPING | p->maps[i].start);
	}
	return r;
}

static int record_process(const struct home_mounts *mounts, pid_t pid, Worker__OpenFiles *ret)
{
	struct process p;
	struct record rec = {.mounts = mounts, .process = &p, .files = ret};
	int r;

	ret->has_pid = true;
	r = proc_ns_pid(pid, &ret->pid);
	if (r < 0)
		return r;
	r = process_open(pid, &p);
	for (size_t i = 0; r == 0 && i < LINK_COUNT; i++)
		r = add_place(&rec, PLACE_LINK | i);
	if (r == 0)
		r = add_descriptors(&rec);
	if (r == 0)
		r = add_mappings(&rec);
	process_close(&p);
	return r;
}

static int record_all(const struct home_mounts *mounts, const pid_t *pids, size_t count,
		      Worker__Extra *extra)
{
	extra->files = calloc(count + 1, sizeof(*extra->files));
	if (!extra->files)
		return -ENOMEM;
	for (size_t i = 0; i < count; i++) {
		Worker__OpenFiles *f = malloc(sizeof(*f));
		int r;

		if (!f)
			return -ENOMEM;
		worker__open_files__init(f);
		extra->files[extra->n_files++] = f;
		r = record_process(mounts, pids[i], f);
		if (r < 0 && !is_process_gone(r))
			return r;
	}
	return 0;
}

int open_files_record(const struct open_files_job *job, Worker__Extra *extra)
{
	_cleanup_free_ pid_t *pids = NULL;
	struct home_mounts mounts = {0};
	int n = tasks_list(job->cgroup, &pids), r;

	if (n < 0)
		return n;
	r = find_home_mounts(job, &mounts);
	if (r == 0)
		r = record_all(&mounts, pids, (size_t)n, extra);
	free(mounts.list);
	return r;
}

/* ------------------------------------------------------------------ the destination */

struct comparison {
	const struct open_files_job *job;
	const Worker__Extra *extra;
	const char *ghosts;
	size_t ghosts_len;
	struct err *e;
};

/*
 * True if @name is a deleted file that criu has recreated as NAME.cr.NUMBER.ghost. Such a file has
 * a new inode.
 */
static bool is_ghost(const struct comparison *c, const char *name)
{
	size_t len = proc_name_length(name), n;

	for (size_t i = 0; i < c->ghosts_len; i += n + 1) {
		const char *ghost = c->ghosts + i;

		n = strnlen(ghost, c->ghosts_len - i);
		if (n > len + 4 && strncmp(ghost, name, len) == 0 &&
		    strncmp(ghost + len, ".cr.", 4) == 0)
			return true;
	}
	return false;
}

struct place_name {
	char s[PATH_MAX];
};

static struct place_name read_place_name(const struct process *p, uint64_t place)
{
	struct place_name name = {"A file of the job"};
	struct place_path at;
	ssize_t n = 0;

	if (place_path(p, place, &at))
		n = readlinkat(p->proc, at.path, name.s, sizeof(name.s) - 1);
	if (n > 0)
		name.s[n] = '\0';
	return name;
}

/* Returns the access that the process has through @place: R_OK, … */
static int place_access(const struct process *p, uint64_t place)
{
	struct stat link;
	struct place_path at;

	if (place & PLACE_LINK)
		return F_OK;
	if (!place_path(p, place, &at) || fstatat(p->proc, at.path, &link, AT_SYMLINK_NOFOLLOW) < 0)
		return R_OK | W_OK;
	return (link.st_mode & S_IRUSR ? R_OK : 0) | (link.st_mode & S_IWUSR ? W_OK : 0);
}

static int check_rights(const struct comparison *c, const struct process *p, uint64_t place,
			const struct statx *st)
{
	const int access = place_access(p, place);
	const struct file_user *user = c->job->user;
	const struct place_name found = read_place_name(p, place);
	const char *name = found.s;

	/*
	 * An owner could grant itself any access. A ghost file has no name to check, so it must be
	 * readable by all and not open for writing.
	 */
	if (st->stx_uid == user->uid || rights_can_open(user, c->job->init, name, st, access) ||
	    (is_ghost(c, name) && !(access & W_OK) && st->stx_mode & S_IROTH))
		return 0;
	return err_set(c->e, -ESTALE, "The job has %s open, which its user may no longer open.",
		       name);
}

static int compare_place(const struct comparison *c, const struct process *p, uint64_t place,
			 uint64_t inode)
{
	struct statx st;

	if (stat_place(p, place, &st) == 0 &&
	    ((st.stx_ino & INODE_MASK) == inode || is_ghost(c, read_place_name(p, place).s)))
		return c->job->user ? check_rights(c, p, place, &st) : 0;
	return err_set(c->e, -ESTALE, "%s was replaced by another file %s",
		       read_place_name(p, place).s,
		       c->job->user ? "after the checkpoint." : "while the job moved. Try again.");
}

static const Worker__OpenFiles *find_files(const Worker__Extra *extra, pid_t pid)
{
	for (size_t i = 0; i < extra->n_files; i++) {
		if (extra->files[i]->pid == pid)
			return extra->files[i];
	}
	return NULL;
}

static int compare_process(const struct comparison *c, pid_t pid)
{
	const Worker__OpenFiles *f;
	struct process p;
	pid_t inner;
	int r;

	r = proc_ns_pid(pid, &inner);
	if (r < 0)
		return r;
	f = find_files(c->extra, inner);
	if (!f || f->n_places != f->n_inodes)
		return f ? -EBADMSG : 0;
	r = process_open(pid, &p);
	for (size_t i = 0; r == 0 && i < f->n_places; i++)
		r = compare_place(c, &p, f->places[i], f->inodes[i]);
	process_close(&p);
	return r;
}

int open_files_compare(const struct open_files_job *job, const Worker__Extra *extra,
		       const char *ghosts, size_t ghosts_len, struct err *e)
{
	const struct comparison c = {job, extra, ghosts, ghosts_len, e};
	_cleanup_free_ pid_t *pids = NULL;
	int n, r = 0;

	if (!extra->n_files)
		return 0; /* an older source sends no list */
	n = tasks_list(job->cgroup, &pids);
	for (int i = 0; r == 0 && i < n; i++) {
		r = compare_process(&c, pids[i]);
		if (is_process_gone(r))
			r = 0;
	}
	return n < 0 ? n : r;
}
