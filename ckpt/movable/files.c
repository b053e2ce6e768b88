/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The part of movable_check() that checks a process's descriptors and mappings. It also collects
 * the sockets and pipes for sockets.c.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/magic.h>

#include "ckpt/movable/look.h"
#include "ckpt/movable/user_rights.h"
#include "ckpt/process/tasks.h"
#include "ckpt/state/later_mounts.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

#define LINK_MAX_LEN 400
#define DELETED_MAX (1ull << 30) /* larger deleted files cannot move */
#define READ_MS 200              /* how long a program may take to read its inotify events */

/* ------------------------------------------------------------------ paths */

static bool can_move_device(unsigned int major, unsigned int minor)
{
	if (major == 1)
		return minor == 3 || minor == 5 || minor == 7 || minor == 8 || minor == 9;
	if (major == 5)
		return minor == 0 || minor == 2;
	return major >= 136 && major <= 143;
}

static bool has_prefix(const char *s, const char *with)
{
	return strncmp(s, with, strlen(with)) == 0;
}

static bool is_on_hugetlb(const char *path)
{
	struct statfs st;

	return statfs(path, &st) == 0 && st.f_type == HUGETLBFS_MAGIC;
}

/*
 * True for a terminal's slave. It need not be on a mount of the job: criu identifies a slave that
 * has replaced an earlier node's by its key.
 */
static bool is_terminal(const struct statx *st)
{
	return S_ISCHR(st->stx_mode) && st->stx_rdev_major >= 136;
}

/*
 * Gets the attributes of the file at @path. Since its name was read, a running process may have
 * reused the descriptor for a socket or a pipe, which lies on no mount; the result is then -ESRCH.
 *
 * This causes no round trip to a file server, and follows none of the job's symbolic links.
 */
static int stat_file(const char *path, struct statx *ret)
{
	_cleanup_fd_ int fd = open(path, O_PATH | O_CLOEXEC);
	char first;

	if (fd < 0 || statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC,
			    STATX_BASIC_STATS | STATX_MNT_ID, ret) < 0)
		return errno == ENOENT ? -ESRCH : -errno;
	return readlink(fd_link(fd).s, &first, 1) == 1 && first != '/' ? -ESRCH : 0;
}

int scan_path(struct scan *scan, const struct scan_proc *p, const char *path, const char *name,
	      const char *what)
{
	const char *lacking;
	struct statx st;
	const int r = stat_file(path, &st);

	if (r < 0)
		return r == -ESRCH ? r : 0;
	if (S_ISBLK(st.stx_mode) ||
	    (S_ISCHR(st.stx_mode) && !can_move_device(st.stx_rdev_major, st.stx_rdev_minor)))
		scan_add_reason(scan, p, "uses the device %s %s: devices cannot move, close it.",
				name, what);
	else if (!is_terminal(&st) && !mount_table_by_id(&scan->mounts, st.stx_mnt_id))
		scan_add_reason(scan, p, "has %s %s, which is not on a mount of the job: close it.",
				name, what);
	else if (S_ISREG(st.stx_mode) && !st.stx_nlink && st.stx_blocks * 512 > DELETED_MAX)
		scan_add_reason(
			scan, p,
			"has the deleted file %s %s, which takes more than 1 GiB: close it.", name,
			what);
	else if (S_ISDIR(st.stx_mode) && !st.stx_nlink && strstr(name, PROC_DELETED))
		scan_add_reason(scan, p,
				"has %s %s: deleted directories cannot move, stop using it.", name,
				what);
	else if (has_prefix(name, "/proc/") && strstr(name, "/task/"))
		scan_add_reason(scan, p, "has %s %s: files of threads cannot move, close it.", name,
				what);
	else if ((lacking = user_rights_lacking(p->pid, path, name, &st)))
		scan_add_reason(scan, p, "has %s %s, %s: close it.", name, what, lacking);
	return 0;
}

/* ------------------------------------------------------------------ descriptors */

static const struct {
	const char *name, *word;
} anon_inode_kinds[] = {
	{"[eventfd]", NULL},
	{"[eventpoll]", NULL},
	{"[timerfd]", NULL},
	{"[signalfd]", NULL},
	{"[pidfd]", NULL},
	{"[fanotify]", NULL},
	{"inotify", NULL},
	{"[io_uring]", "io_uring"},
	{"[userfaultfd]", "userfaultfd"},
	{"[perf_event]", "a performance counter"},
	{"[secretmem]", "secret memory"},
	{"bpf", "a BPF object"},
	{"kvm", "a virtual machine"},
};

/* Returns the text of /proc/PID/fdinfo/@fd, which the caller frees, or NULL. */
static char *read_fdinfo(const struct scan_proc *p, int fd)
{
	char name[32], *text;

	snprintf(name, sizeof(name), "fdinfo/%d", fd);
	return proc_read(p->pid, name, &text) < 0 ? NULL : text;
}

/* The flag PIDFD_THREAD has the value of O_EXCL. */
static void check_pidfd(struct scan *scan, const struct scan_proc *p, int fd)
{
	_cleanup_free_ char *info = read_fdinfo(p, fd);

	if (info && number_after(info, "\nflags:", 8) & O_EXCL)
		scan_add_reason(scan, p,
				"has a pidfd of a single thread (descriptor %d): this cannot move, "
				"close it.",
				fd);
}

/*
 * criu breaks such a lease again with an open(), which waits for the lease of the frozen job. The
 * line in fdinfo reads "lock:\t1: LEASE  BREAKING  UNLCK 359 00:13:11691 0 EOF".
 */
static void check_lease(struct scan *scan, const struct scan_proc *p, int fd)
{
	_cleanup_free_ char *info = read_fdinfo(p, fd);

	if (info && strstr(info, " BREAKING "))
		scan_add_reason(
			scan, p,
			"has a lease that it was asked to give up (descriptor %d): try again "
			"when it has done so.",
			fd);
}

/*
 * criu drops unread events, and a move repeats only the most recent ones. So the program must be
 * reading them: its queue is empty, or shrinks soon.
 */
static void check_inotify(struct scan *scan, const struct scan_proc *p, int fd)
{
	_cleanup_fd_ int copy = tasks_copy_fd(p->pid, fd);
	int before = 0, now;

	for (int ms = 0; ms <= READ_MS; ms++, before = now) {
		if (copy < 0 || ioctl(copy, FIONREAD, &now) < 0 || !now || now < before)
			return;
		if (scan->result->count)
			break; /* the job stays anyway */
		(void)poll(NULL, 0, 1);
	}
	scan_add_reason(scan, p, "has unread inotify events (descriptor %d): try again.", fd);
}

/* criu finds a watched file through a mount of its device, but does not see later mounts. */
static void check_watches(struct scan *scan, const struct scan_proc *p, int fd)
{
	_cleanup_free_ char *info = read_fdinfo(p, fd);
	const struct mountinfo *m = info ? later_mounts_watched(&scan->mounts, info) : NULL;

	if (m)
		scan_add_reason(scan, p,
				"watches a file in %s (descriptor %d), which was automounted or "
				"mounted after the job's start: close the descriptor.",
				m->point, fd);
}

static void check_anon_inode(struct scan *scan, const struct scan_proc *p, int fd, const char *name)
{
	if (has_prefix(name, "[pidfd]"))
		check_pidfd(scan, p, fd);
	if (has_prefix(name, "inotify")) {
		check_watches(scan, p, fd);
		check_inotify(scan, p, fd);
	}
	for (size_t i = 0; i < ARRAY_SIZE(anon_inode_kinds); i++) {
		if (!has_prefix(name, anon_inode_kinds[i].name))
			continue;
		if (anon_inode_kinds[i].word)
			scan_add_reason(scan, p,
					"uses %s (descriptor %d): this cannot move, close it.",
					anon_inode_kinds[i].word, fd);
		return;
	}
	scan_add_reason(scan, p,
			"uses a kernel object \"%s\" (descriptor %d) that cannot move: close it.",
			name, fd);
}

static int add_endpoint(struct scan_end_list *e, const struct scan_proc *p, int fd, uint64_t ino,
			const char *path)
{
	struct scan_end *x;
	struct stat st;

	if (ARRAY_RESERVE(e->list, e->size, e->count + 1) < 0)
		return -ENOMEM;
	/* The mode of the /proc link shows whether it is open for reading or writing. */
	if (lstat(path, &st) < 0)
		return 0;
	x = &e->list[e->count++];
	*x = (struct scan_end){.ino = ino, .proc = *p, .fd = fd};
	x->readable = st.st_mode & S_IRUSR;
	x->writable = st.st_mode & S_IWUSR;
	return 0;
}

static int check_file(struct scan *scan, const struct scan_proc *p, int fd, const char *path,
		      const char *name)
{
	char what[40];

	if (has_prefix(name, "/secretmem")) {
		scan_add_reason(scan, p, "uses secret memory (descriptor %d): this cannot move.",
				fd);
		return 0;
	}
	if (is_on_hugetlb(path)) {
		scan_add_reason(scan, p, "has huge pages (descriptor %d): these cannot move.", fd);
		return 0;
	}
	if (tasks_is_kernel_file(name))
		return 0;
	check_lease(scan, p, fd);
	snprintf(what, sizeof(what), "open (descriptor %d)", fd);
	return scan_path(scan, p, path, name, what);
}

static int check_fd(struct scan *scan, const struct scan_proc *p, int fd)
{
	const struct proc_path path = proc_path(p->pid, "fd/%d", fd);
	char name[LINK_MAX_LEN];
	const ssize_t n = readlink(path.s, name, sizeof(name) - 1);

	if (n < 0)
		return 0; /* closed meanwhile */
	name[n] = '\0';
	if (has_prefix(name, "socket:["))
		return add_endpoint(&scan->sockets, p, fd, number_after(name, "[", 10), path.s);
	if (has_prefix(name, "pipe:["))
		return add_endpoint(&scan->pipes, p, fd, number_after(name, "[", 10), path.s);
	if (has_prefix(name, "anon_inode:"))
		check_anon_inode(scan, p, fd, name + strlen("anon_inode:"));
	else if (*name == '/')
		return check_file(scan, p, fd, path.s, name);
	return 0;
}

int scan_fds(struct scan *scan, const struct scan_proc *p)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	int r = proc_fds_open(&f, p->pid);

	if (r < 0)
		return r;
	/* -ESRCH: the process has just closed that descriptor. */
	while ((r == 0 || r == -ESRCH) && proc_fds_next(&f))
		r = check_fd(scan, p, f.number);
	return r == -ESRCH ? 0 : r;
}

/* ------------------------------------------------------------------ mappings */

static int check_mapping(struct scan *scan, const struct scan_proc *p, const struct proc_mapping *m,
			 const char *name)
{
	char path[PROC_MAPS_LINK_MAX];

	if (has_prefix(name, "anon_inode:[io_uring]") ||
	    has_prefix(name, "anon_inode:[perf_event]")) {
		scan_add_reason(scan, p, "uses %s: this cannot move.",
				name + strlen("anon_inode:"));
		return 0;
	}
	if (has_prefix(name, "/secretmem")) {
		scan_add_reason(scan, p, "uses secret memory: this cannot move.");
		return 0;
	}
	if (*name != '/')
		return 0;
	proc_maps_link(m, path);
	if (has_prefix(name, "/anon_hugepage") || is_on_hugetlb(path)) {
		scan_add_reason(scan, p, "uses huge pages (hugetlb): these cannot move.");
		return 0;
	}
	return tasks_is_kernel_file(name)
		       ? 0
		       : scan_path(scan, p, path, name, "mapped into its memory");
}

struct mapping_scan {
	struct scan *scan;
	const struct scan_proc *process;
	char last[LINK_MAX_LEN]; /* the name of the previous mapping */
};

static int visit_mapping(void *arg, const struct proc_mapping *m)
{
	struct mapping_scan *ms = arg;
	int r;

	/* Skip repeated names: a library is mapped in several pieces. */
	if (!*m->name || *m->name == '[' || strcmp(m->name, ms->last) == 0)
		return 0;
	snprintf(ms->last, sizeof(ms->last), "%s", m->name);
	r = check_mapping(ms->scan, ms->process, m, ms->last);
	return r == -ESRCH ? 0 : r;
}

int scan_maps(struct scan *scan, const struct scan_proc *p)
{
	struct mapping_scan ms = {.scan = scan, .process = p};

	return proc_maps_each(p->pid, visit_mapping, &ms);
}
