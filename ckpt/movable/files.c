/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Judges each file by its name, mount and attributes; see files.h. */
#include "ckpt/movable/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/magic.h>

#include "ckpt/files/adopted_files.h"
#include "ckpt/files/later_mounts.h"
#include "ckpt/files/user_rights.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/files/own_proc.h"
#include "common/number.h"
#include "common/system/cpu_mask.h"

#define DELETED_MAX (1ull << 30) /* larger deleted files cannot move */

/* ------------------------------------------------------------------ paths */

static bool is_only_in_home_dev(const char *path)
{
	static const char *const everywhere[] = {"/dev/null",   "/dev/zero",    "/dev/full",
						 "/dev/random", "/dev/urandom", "/dev/tty",
						 "/dev/ptmx",   "/dev/pts",     "/dev/shm"};

	for (size_t i = 0; i < ARRAY_SIZE(everywhere); i++)
		if (path_is_within(path, everywhere[i]))
			return false;
	return !strncmp(path, "/dev/", strlen("/dev/"));
}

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

static bool is_on_own_mount(const struct look *l, const struct statx *st)
{
	struct adopted_file adopted;

	if (mount_table_by_id(&l->mounts, st->stx_mnt_id))
		return true;
	adopted = adopted_file_find(l->job->cgroup, st);
	return adopted.has_name && mount_table_by_id(&l->mounts, adopted.mount);
}

static bool appends(struct holding *h)
{
	const char *info = h->kind == HOLDS_DESCRIPTOR ? holding_info(h) : NULL;

	return info && number_after(info, "\nflags:", 8) & O_APPEND;
}

static bool is_left_to_deputy(const struct movable_job *job, const struct holding *h)
{
	for (size_t i = 0; h->kind == HOLDS_DESCRIPTOR && i < job->file_count; i++)
		if (holding_is_same_file(h, job->split_pid, (int)job->file_fds[i]))
			return true;
	return false;
}

static bool is_served(const struct look *l, const struct statx *st)
{
	const struct mountinfo *m = mount_table_by_id(&l->mounts, st->stx_mnt_id);

	return m && strcmp(m->type, SERVED_PROC_TYPE) == 0;
}

/* Returns -ESRCH if the process no longer holds the file. */
static int check_path(struct look *l, struct holding *h, const char *name)
{
	const struct proc_path link = holding_link(h);
	const char *lacking;
	struct statx st;
	const int r = stat_file(link.s, &st);

	if (r < 0)
		return r == -ESRCH ? r : 0;
	/* A running shell may have put its output back on the descriptor since the walk met it. */
	if (holding_find_lent(h, &st) && holding_access(h) & W_OK)
		return -ESRCH;
	if (S_ISBLK(st.stx_mode) ||
	    (S_ISCHR(st.stx_mode) && !can_move_device(st.stx_rdev_major, st.stx_rdev_minor)))
		look_report(l, RESOURCE_DEVICE, h, NULL);
	else if (!is_terminal(&st) && !is_on_own_mount(l, &st) && !is_left_to_deputy(l->job, h))
		look_report(l, RESOURCE_FOREIGN_MOUNT, h, NULL);
	else if (l->job->is_at_home && is_only_in_home_dev(name) &&
		 look_wants(l, RESOURCE_HOME_DEV))
		look_report(l, RESOURCE_HOME_DEV, h, NULL);
	else if (S_ISREG(st.stx_mode) && !st.stx_nlink && st.stx_blocks * 512 > DELETED_MAX)
		look_report(l, RESOURCE_LARGE_DELETED, h, NULL);
	else if (S_ISDIR(st.stx_mode) && !st.stx_nlink && strstr(name, PROC_DELETED))
		look_report(l, RESOURCE_DELETED_DIRECTORY, h, NULL);
	else if (is_served(l, &st) && h->kind != HOLDS_DESCRIPTOR)
		look_report(l, RESOURCE_SERVED_PROC, h, NULL);
	else if (is_served(l, &st))
		return 0; /* the guest waits for a moment at which it is closed */
	else if (has_prefix(name, "/proc/") && strstr(name, "/task/"))
		look_report(l, RESOURCE_THREAD_FILE, h, NULL);
	else if (has_prefix(name, CPU_TOPOLOGY_DIR "/cpu/") &&
		 mount_table_at(&l->mounts, CPU_TOPOLOGY_DIR "/cpu"))
		look_report(l, RESOURCE_CPU_FILE, h, NULL);
	else if ((lacking = user_rights_lacking(h->pid, link.s, name, &st)))
		look_report(l, RESOURCE_FORBIDDEN_FILE, h, lacking);
	else if (S_ISREG(st.stx_mode) && !mount_table_by_id(&l->mounts, st.stx_mnt_id) &&
		 appends(h))
		look_report(l, RESOURCE_ADOPTED_APPEND, h, NULL);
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

/* The flag PIDFD_THREAD has the value of O_EXCL. */
static void check_pidfd(struct look *l, struct holding *h)
{
	const char *info = holding_info(h);

	if (info && number_after(info, "\nflags:", 8) & O_EXCL)
		look_report(l, RESOURCE_THREAD_PIDFD, h, NULL);
}

/*
 * criu breaks such a lease again with an open(), which waits for the lease of the frozen job. The
 * line in fdinfo reads "lock:\t1: LEASE  BREAKING  UNLCK 359 00:13:11691 0 EOF".
 */
static void check_lease(struct look *l, struct holding *h)
{
	const char *info = holding_info(h);

	if (info && strstr(info, " BREAKING "))
		look_report(l, RESOURCE_BREAKING_LEASE, h, NULL);
}

/* criu finds a watched file through a mount of its device, but does not see later mounts. */
static void check_watches(struct look *l, struct holding *h)
{
	const char *info = holding_info(h);
	const struct mountinfo *m = info ? later_mounts_watched(&l->mounts, info) : NULL;

	if (m)
		look_report(l, RESOURCE_LATER_WATCH, h, m->point);
}

static void check_anon_inode(struct look *l, struct holding *h, const char *name)
{
	if (has_prefix(name, "[pidfd]"))
		check_pidfd(l, h);
	if (has_prefix(name, "inotify"))
		check_watches(l, h);
	for (size_t i = 0; i < ARRAY_SIZE(anon_inode_kinds); i++) {
		if (!has_prefix(name, anon_inode_kinds[i].name))
			continue;
		if (anon_inode_kinds[i].word)
			look_report(l, RESOURCE_KNOWN_OBJECT, h, anon_inode_kinds[i].word);
		return;
	}
	look_report(l, RESOURCE_UNKNOWN_OBJECT, h, name);
}

static void check_descriptor(struct look *l, struct holding *h, const char *name)
{
	if (has_prefix(name, "anon_inode:"))
		check_anon_inode(l, h, name + strlen("anon_inode:"));
	if (*name != '/')
		return;
	if (has_prefix(name, "/secretmem")) {
		look_report(l, RESOURCE_SECRET_FILE, h, NULL);
	} else if (is_on_hugetlb(holding_link(h).s)) {
		look_report(l, RESOURCE_HUGE_FILE, h, NULL);
	} else if (!tasks_is_kernel_file(name)) {
		check_lease(l, h);
		(void)check_path(l, h, name);
	}
}

/* ------------------------------------------------------------------ mappings */

static void check_mapping(struct look *l, struct holding *h, const char *name)
{
	if (has_prefix(name, "anon_inode:[io_uring]") ||
	    has_prefix(name, "anon_inode:[perf_event]"))
		look_report(l, RESOURCE_MAPPED_OBJECT, h, name + strlen("anon_inode:"));
	if (*name != '/')
		return;
	if (has_prefix(name, "/secretmem"))
		look_report(l, RESOURCE_MAPPED_OBJECT, h, "secret memory");
	else if (has_prefix(name, "/anon_hugepage") || is_on_hugetlb(holding_link(h).s))
		look_report(l, RESOURCE_HUGE_MAPPING, h, NULL);
	else if (!tasks_is_kernel_file(name))
		(void)check_path(l, h, name);
}

/* A library is mapped in several pieces. Objects of the kernel may share one inode. */
static void check_mappings(struct look *l, struct job_process *p)
{
	const struct proc_mapping *file = NULL;

	for (struct holding *h = NULL; process_next(p, HOLDS_MAPPING, &h);) {
		const bool repeats =
			file && file->dev == h->mapping->dev && file->inode == h->mapping->inode;
		const char *name = repeats ? NULL : holding_name(h);

		if (!name)
			continue;
		file = *name == '/' ? h->mapping : NULL;
		check_mapping(l, h, name);
	}
}

int files_check(struct look *l, struct job_process *p)
{
	if (!look_wants_any(l, RESOURCE_DEVICE, RESOURCE_HUGE_MAPPING))
		return 0;
	for (struct holding *h = NULL; process_next(p, HOLDS_LINK | HOLDS_DESCRIPTOR, &h);) {
		const char *name = holding_name(h);

		if (h->kind == HOLDS_LINK && !name)
			return errno == ENOENT ? -ESRCH : -errno;
		if (h->kind == HOLDS_LINK && check_path(l, h, name) < 0)
			return -ESRCH;
		if (h->kind == HOLDS_DESCRIPTOR && name)
			check_descriptor(l, h, name);
	}
	check_mappings(l, p);
	return process_list(p, HOLDS_DESCRIPTOR | HOLDS_MAPPING);
}

/* ------------------------------------------------------------------ lent files */

/* The deputy's open file keeps its flock and OFD locks, but no others. */
static bool loses_lock(const char *info, bool is_shared)
{
	if (!is_shared)
		return strstr(info, "\nlock:");
	return strstr(info, " POSIX ") || strstr(info, " LEASE ");
}

static bool writes_at_end(struct holding *h, const char *info)
{
	struct statx st;

	return number_after(info, "\nflags:", 8) & O_APPEND ||
	       (holding_stat(h, &st) && number_after(info, "pos:", 10) == st.stx_size);
}

void files_check_lent(struct look *l)
{
	const struct lent_file *file;

	if (!look_wants_any(l, RESOURCE_OUTPUT_LOCK, RESOURCE_OUTPUT_OFFSET))
		return;
	for (struct holding *h = NULL; (file = snapshot_next_lent(l->snapshot, &h));) {
		const bool is_shared = lent_file_is_shared(file, h->pid, h->number);
		const char *info = holding_info(h);

		if (info && loses_lock(info, is_shared))
			look_report(l, RESOURCE_OUTPUT_LOCK, h, NULL);
		else if (info && !is_shared && !writes_at_end(h, info))
			look_report(l, RESOURCE_OUTPUT_OFFSET, h, NULL);
	}
}
