/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects the job's deleted and mapped files and its named pipes, then looks for other processes
 * that use them, on this node and through /mfs. See shared_files.h.
 */
#include "ckpt/files/shared_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/magic.h>

#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/files/own_shm.h"
#include "common/mfs/ioctl.h"
#include "common/system/proc.h"
#include "common/system/proc_files.h"
#include "common/word_list.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define NAME_SHOWN 200
#define PIPES_MAX 256

struct file_key {
	dev_t dev;
	ino_t ino;
};

struct candidate {
	struct file_key key;
	struct proc_file use; /* one use by the job: a writable one if there is any */
	enum shared_use kind;
	UT_hash_handle hh;
};

struct search {
	unsigned int kinds;
	pid_t init;
	ino_t job_pid_namespace;
	struct candidate *candidates;
	struct err *e;
};

static struct candidate *find_candidate(const struct search *s, const struct proc_file *file)
{
	const struct file_key key = {file->dev, file->ino};
	struct candidate *c;

	HASH_FIND(hh, s->candidates, &key, sizeof(key), c);
	return c;
}

static void read_name(const struct proc_file *file, char ret[NAME_SHOWN])
{
	ssize_t n = readlink(file->link, ret, NAME_SHOWN - 1);

	ret[n < 0 ? 0 : n] = '\0';
}

/* ------------------------------------------------------------------ the job's files */

bool shared_files_describe(struct holding *h, struct proc_file *ret)
{
	struct statx st;

	if ((h->mapping && !h->mapping->shared) || !holding_stat(h, &st) ||
	    !(S_ISREG(st.stx_mode) || S_ISFIFO(st.stx_mode)) || !holding_access(h))
		return false;
	*ret = (struct proc_file){.pid = h->pid,
				  .dev = file_dev(&st),
				  .ino = st.stx_ino,
				  .mapped = h->mapping,
				  .is_pipe = S_ISFIFO(st.stx_mode),
				  .writable = holding_access(h) & W_OK,
				  .readable = holding_access(h) & R_OK};
	snprintf(ret->link, sizeof(ret->link), "%.*s", PROC_MAPS_LINK_MAX - 1, holding_link(h).s);
	return true;
}

/* True for memory that only the job can reach. Leaving it out avoids most searches. */
static bool is_job_memory(const struct proc_file *file)
{
	char name[NAME_SHOWN];

	read_name(file, name);
	return tasks_is_kernel_file(name) ||
	       (path_is_within(name, OWN_SHM_USUAL) &&
		!path_exists(proc_path(file->pid, "root" OWN_SHM_IN_FAMILY).s));
}

/* Packages replace their files, and the C library checks the age of what it finds in the caches. */
bool shared_files_is_private(const char *name)
{
	/* Only monitors read the last one, which every Java program makes. */
	static const char *const unshared[] = {"/memfd:", "/dev/zero", OWN_SHM_IN_FAMILY,
					       "/tmp/hsperfdata_", NULL};

	return word_list_has_prefix_of(unshared, name);
}

bool shared_files_may_change(const char *name)
{
	static const char *const system[] = {"/usr/lib", "/usr/share/", "/var/cache/nscd/",
					     "/var/lib/sss/", NULL};

	return !word_list_has_prefix_of(system, name) && !strstr(name, "/gconv/");
}

static unsigned int classify_file(const struct proc_file *file)
{
	char name[NAME_SHOWN];
	struct stat st;

	if (file->is_pipe) {
		read_name(file, name);
		return name[0] == '/' ? SHARED_PIPE : 0;
	}
	/* stat() asks the file server: a process on another node may have deleted the file. */
	if (stat(file->link, &st) == 0 && !st.st_nlink)
		return SHARED_DELETED;
	if (!file->mapped)
		return 0;
	if (file->writable)
		return SHARED_MAPPED;
	read_name(file, name);
	return shared_files_may_change(name) ? SHARED_READ_MAPPING : 0;
}

static int add_candidate(struct search *s, const struct proc_file *file)
{
	struct candidate *c = find_candidate(s, file);
	unsigned int kind;

	if (c) {
		if (file->writable)
			c->use = *file;
		if (file->writable && file->mapped && c->kind == SHARED_READ_MAPPING)
			c->kind = SHARED_MAPPED;
		return 0;
	}
	kind = classify_file(file) & s->kinds;
	if (!kind || is_job_memory(file))
		return 0;
	c = malloc(sizeof(*c));
	if (!c)
		return -ENOMEM;
	*c = (struct candidate){.key = {file->dev, file->ino}, .use = *file, .kind = kind};
	HASH_ADD(hh, s->candidates, key, sizeof(c->key), c);
	if (c->hh.tbl)
		return 0;
	free(c);
	return -ENOMEM;
}

static bool next_named_pipe(struct snapshot *job, struct holding **h, struct proc_file *ret)
{
	while (snapshot_next(job, HOLDS_DESCRIPTOR, h))
		if (shared_files_describe(*h, ret) && ret->is_pipe && holding_is(*h, "/"))
			return true;
	return false;
}

bool shared_files_has_named_pipe(struct snapshot *job)
{
	return next_named_pipe(job, &(struct holding *){NULL}, &(struct proc_file){0});
}

struct pipes {
	struct pipe_ends {
		struct proc_file file;
		bool only_reads, only_writes; /* some descriptor does */
	} list[PIPES_MAX];
	size_t count;
};

static void note_pipe_end(struct pipes *all, const struct proc_file *file)
{
	struct pipe_ends *p = all->list;
	struct stat st;

	if (is_job_memory(file) || stat(file->link, &st) < 0 || !st.st_nlink)
		return;
	while (p < all->list + all->count && (p->file.dev != file->dev || p->file.ino != file->ino))
		p++;
	if (p == all->list + PIPES_MAX)
		return;
	if (p == all->list + all->count)
		all->list[all->count++] = (struct pipe_ends){.file = *file};
	p->only_reads |= !file->writable;
	p->only_writes |= !file->readable;
}

bool shared_files_expects_at_pipe(struct snapshot *job, struct err *ret)
{
	struct proc_file file;
	struct pipes all = {0};
	char name[NAME_SHOWN];

	for (struct holding *h = NULL; next_named_pipe(job, &h, &file);)
		note_pipe_end(&all, &file);
	for (const struct pipe_ends *p = all.list; p < all.list + all.count; p++) {
		if (p->only_reads && p->only_writes)
			continue;
		read_name(&p->file, name);
		err_set(ret, 0, "%s", name);
		return true;
	}
	return false;
}

static int reopen_place(void *place)
{
	return fd_reopen(*(const int *)place, O_RDONLY | O_NONBLOCK);
}

/*
 * Returns a descriptor, or a negative value. Checks the file first: the job is running, so the
 * /proc link may lead to a device by now.
 */
static int open_used_file(const struct proc_file *file)
{
	_cleanup_fd_ int place = open(file->link, O_PATH | O_CLOEXEC);
	struct stat st;
	int fd;

	if (place < 0 || fstat(place, &st) < 0 || !S_ISREG(st.st_mode) || st.st_dev != file->dev ||
	    st.st_ino != file->ino)
		return -1;
	/* The user may have lost the permission since the job opened the file. */
	fd = file_reader_as_user(reopen_place, &place);
	return fd == -EACCES ? reopen_place(&place) : fd;
}

static bool has_record_lock(const struct proc_file *file)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	_cleanup_fd_ int fd = open_used_file(file);

	return fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

/* ------------------------------------------------------------------ other users */

static int report_shared(const struct search *s, const struct candidate *c)
{
	static const char *const kinds[] = {[SHARED_DELETED] = "the deleted file",
					    [SHARED_MAPPED] = "memory in the file",
					    [SHARED_PIPE] = "the named pipe",
					    [SHARED_READ_MAPPING] = "memory in the file"};
	char name[NAME_SHOWN];
	pid_t inner = 0;

	read_name(&c->use, name);
	(void)proc_ns_pid(c->use.pid, &inner);
	if (s->kinds & SHARED_ELSEWHERE)
		return err_because(
			s->e, -EBUSY, CAUSE_NEEDS_HOME,
			"process %d shares %s %s with another program, " SHARED_ONLY_AT_HOME,
			(int)inner, kinds[c->kind], name);
	return err_set(s->e, -EBUSY,
		       "Process %d shares %s %s with a process outside of the job: the job can "
		       "move when one of them has closed the file.",
		       (int)inner, kinds[c->kind], name);
}

/* True if @pid is not part of the job. The caller's children, such as criu, count as part of it. */
static bool is_outsider(const struct search *s, pid_t pid)
{
	const ino_t pid_namespace = tasks_namespace(pid, "pid");
	struct proc_stat st;

	return pid_namespace && pid_namespace != s->job_pid_namespace && proc_stat(pid, &st) == 0 &&
	       st.parent != getpid();
}

/* The deputy has the program's PID, and holds the job's inherited files without using them. */
static bool is_deputy(const struct search *s, pid_t pid)
{
	char program[PATH_MAX] = "";

	return readlink(proc_path(pid, "exe").s, program, sizeof(program) - 1) > 0 &&
	       strstr(program, "/bin/mosix-run") &&
	       path_exists(proc_path(s->init, "root/proc/%d", (int)pid).s);
}

static int check_local_user(void *arg, const struct proc_file *file)
{
	const struct search *s = arg;
	const struct candidate *c = find_candidate(s, file);

	if (!c || !is_outsider(s, file->pid))
		return 0;
	if (c->kind == SHARED_PIPE)
		return report_shared(s, c);
	if (is_deputy(s, file->pid))
		return 0;
	if (c->kind == SHARED_DELETED)
		return c->use.writable || file->writable ? report_shared(s, c) : 0;
	if (c->kind == SHARED_READ_MAPPING && !file->writable)
		return 0;
	if (c->kind == SHARED_READ_MAPPING && s->kinds & SHARED_ANY_WRITER)
		return report_shared(s, c);
	return file->mapped && !has_record_lock(&c->use) ? report_shared(s, c) : 0;
}

int shared_files_ask(const struct proc_file *file, unsigned long request, void *arg)
{
	_cleanup_fd_ int fd = -1;
	struct statfs fs;

	if (statfs(file->link, &fs) < 0 || fs.f_type != FUSE_SUPER_MAGIC)
		return -ENOTTY;
	fd = open_used_file(file);
	return fd < 0 || file_reader_ioctl(fd, request, arg) < 0 ? -ENOTTY : 0;
}

/* Returns bits of enum mfs_use. Other file systems cannot tell. */
static uint32_t ask_server(const struct proc_file *file, unsigned long request)
{
	uint32_t uses;

	return shared_files_ask(file, request, &uses) < 0 ? 0 : uses;
}

bool shared_files_has_remote_writer(const struct proc_file *file)
{
	return ask_server(file, MFS_IOC_WRITERS) & MFS_USE_WRITE;
}

bool shared_files_has_unlocked_writer(const struct proc_file *file)
{
	const uint32_t uses = ask_server(file, MFS_IOC_WRITERS);

	return uses & MFS_USE_WRITE && !(uses & MFS_USE_GUESSED) && !has_record_lock(file);
}

/* Any program that has the file open for writing may have mapped it. */
static bool may_be_mapped_elsewhere(const struct candidate *c)
{
	if (c->kind == SHARED_READ_MAPPING)
		return shared_files_has_unlocked_writer(&c->use);
	return ask_server(&c->use, MFS_IOC_USES) & (MFS_USE_WRITE | MFS_USE_MAP) &&
	       !has_record_lock(&c->use);
}

static int check_remote_users(const struct search *s, const struct candidate *c)
{
	const uint32_t uses = c->kind == SHARED_DELETED ? ask_server(&c->use, MFS_IOC_USES) : 0;

	if (s->kinds & SHARED_ELSEWHERE)
		return may_be_mapped_elsewhere(c) ? report_shared(s, c) : 0;
	return uses & MFS_USE_WRITE || (uses && c->use.writable) ? report_shared(s, c) : 0;
}

int shared_files_check(pid_t init, struct snapshot *job, unsigned int kinds, struct err *e)
{
	struct search s = {kinds, init, tasks_namespace(init, "pid"), NULL, e};
	struct candidate *c, *next;
	struct proc_file file;
	int r = 0;

	for (struct holding *h = NULL;
	     r == 0 && snapshot_next(job, HOLDS_DESCRIPTOR | HOLDS_MAPPING, &h);)
		if (shared_files_describe(h, &file))
			r = add_candidate(&s, &file);
	if (r == 0)
		r = snapshot_error(job);
	if (r == 0 && s.candidates && !(kinds & SHARED_ELSEWHERE))
		r = proc_files_of_others(check_local_user, &s);
	HASH_ITER (hh, s.candidates, c, next) {
		if (r == 0)
			r = check_remote_users(&s, c);
		HASH_DEL(s.candidates, c);
		free(c);
	}
	return r == 0 || r == -EBUSY ? r : err_sys(e, r, "Cannot check the job's files");
}

static int map_for_a_moment(void *place)
{
	_cleanup_fd_ int fd = fd_reopen(*(const int *)place, O_RDWR | O_NONBLOCK);
	void *page;

	if (fd < 0)
		return fd == -EPERM ? -EBUSY : fd; /* from the gate for opens */
	page = mmap(NULL, 1, PROT_READ, MAP_SHARED, fd, 0);
	/* cppcheck-suppress nullPointerOutOfMemory ; mmap() fails with MAP_FAILED */
	return page == MAP_FAILED ? -errno : munmap(page, 1);
}

int shared_files_claim(struct snapshot *job, struct err *e)
{
	struct proc_file file;

	for (struct holding *h = NULL; snapshot_next(job, HOLDS_MAPPING, &h);) {
		_cleanup_fd_ int place = -1;

		if (!shared_files_describe(h, &file) || classify_file(&file) != SHARED_MAPPED ||
		    is_job_memory(&file) || has_record_lock(&file))
			continue;
		place = open(file.link, O_PATH | O_CLOEXEC);
		if (place >= 0 && file_reader_as_user(map_for_a_moment, &place) == -EBUSY)
			return err_set(
				e, -EBUSY,
				"the job maps %.200s, which a program on another node writes; "
				"try again when that has closed the file",
				holding_name(h) ? holding_name(h) : "a file");
	}
	return snapshot_error(job);
}
