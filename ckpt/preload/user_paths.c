/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sorts paths into criu's own and the job's, and opens the job's files; see user_paths.h. */
#include "ckpt/preload/user_paths.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/magic.h>
#include <linux/openat2.h>

#include "ckpt/preload/briefed.h"
#include "ckpt/preload/identity.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/number.h"

#define AIO_RING_MAGIC 0xa10a10a1
#define PID_FS_MAGIC 0x50494446
#define DEVICES_MAX 32
#define MOUNT_YARD "/tmp/.criu.mntns." /* where criu builds the mounts of a restored job */
#define PROC_TRIES 1000
#define PROC_PAUSE_US 1000

static bool suspended, began;

/* Returns the briefing if criu must act as the job's user now, or else NULL. */
static struct briefing_file *in_force(void)
{
	static bool reported;
	struct briefing_file *b = briefed_file();

	if (!b || suspended || !atomic_load(&b->ready))
		return NULL;
	if (!reported && b->uid && b->task == BRIEFING_DUMP)
		identity_keep_user(b);
	if (!reported)
		briefed_report(BRIEFING_ACTS_AS_USER);
	reported = true;
	return b->uid ? b : NULL;
}

/* ------------------------------------------------------------------ criu's own files */

/* Gets the attributes that the kernel has cached, without asking a file server. */
static int stat_cached(int fd, struct statx *ret)
{
	return (int)syscall(SYS_statx, fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC,
			    STATX_BASIC_STATS, ret);
}

static bool is_kernel_type(int fd)
{
	struct statfs fs;

	if ((fd == AT_FDCWD ? statfs(".", &fs) : fstatfs(fd, &fs)) < 0)
		return false;
	switch ((unsigned long)fs.f_type) {
	case PROC_SUPER_MAGIC:
	case SYSFS_MAGIC:
	case CGROUP_SUPER_MAGIC:
	case CGROUP2_SUPER_MAGIC:
	case DEVPTS_SUPER_MAGIC:
	case NSFS_MAGIC:
	case PID_FS_MAGIC:
	case PIPEFS_MAGIC:
	case SOCKFS_MAGIC:
	case ANON_INODE_FS_MAGIC:
	case AIO_RING_MAGIC:
		return true;
	default:
		return false;
	}
}

/*
 * True if @fd is on a file system in which the job cannot give names to files. Remembers the
 * answers, because statfs() may ask a file server.
 */
static bool is_beyond_job(const struct briefing_file *b, int fd)
{
	static struct {
		dev_t dev;
		bool answer;
	} known[DEVICES_MAX];
	struct statx st;
	size_t slot;
	dev_t dev;

	if (stat_cached(fd, &st) < 0)
		return false;
	dev = file_dev(&st);
	if (dev == b->images_dev || dev == b->memory_dev)
		return true;
	slot = dev % DEVICES_MAX;
	if (known[slot].dev != dev) {
		known[slot].answer = is_kernel_type(fd);
		known[slot].dev = dev;
	}
	return known[slot].answer;
}

static bool is_below(const char *path, const char *top)
{
	const size_t len = strlen(top);

	return strncmp(path, top, len) == 0 && (path[len] == '/' || !path[len]);
}

/* True if @path can reach the job's files only through a link such as /proc/PID/cwd. */
static bool is_criu_path(const struct briefing_file *b, int dir, const char *path)
{
	if (strstr(path, ".."))
		return false;
	if (*path == '/')
		return is_below(path, "/proc") || is_below(path, "/sys");
	return is_beyond_job(b, dir);
}

/* True if @path is a name among criu's images, or if it is empty and @dir is no file of the job. */
static bool may_change(const struct briefing_file *b, int dir, const char *path)
{
	struct statx st;

	if (!*path)
		return is_beyond_job(b, dir);
	return !strchr(path, '/') && stat_cached(dir, &st) == 0 && file_dev(&st) == b->images_dev;
}

/* ------------------------------------------------------------------ calls as the user */

static bool begin_as_user(const struct briefing_file *b)
{
	began = true;
	return identity_become_user(b, 0) == 0;
}

bool user_paths_begin(int dir, const char *path)
{
	const struct briefing_file *b = in_force();

	return !b || (path && may_change(b, dir, path)) || begin_as_user(b);
}

bool user_paths_begin_reading(int dir, const char *path)
{
	const struct briefing_file *b = in_force();

	return !b || is_criu_path(b, dir, path) || begin_as_user(b);
}

bool user_paths_begin_socket(void)
{
	const struct briefing_file *b = in_force();

	/* Until the job's mounts are ready, criu makes sockets only for itself. */
	if (!b || b->task == BRIEFING_DUMP || !identity_keeps_user())
		return user_paths_begin(AT_FDCWD, NULL);
	began = true;
	return identity_become_peer(b) == 0;
}

long user_paths_end(long result)
{
	if (began)
		identity_resume(briefed_file());
	began = false;
	return result;
}

static int plain_open(int dir, const char *path, int flags, mode_t mode)
{
	return (int)syscall(SYS_openat, dir, path, flags, mode);
}

static int open_as_user(const struct briefing_file *b, int dir, const char *path, int flags,
			mode_t mode)
{
	return (int)user_paths_end(begin_as_user(b) ? plain_open(dir, path, flags, mode) : -1);
}

static int open_restricted(int dir, const char *path, int flags, mode_t mode, uint64_t resolve)
{
	/* Unlike openat(), openat2() refuses what it would ignore. */
	const int for_path = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
	const struct open_how how = {
		.flags = (unsigned int)(flags & O_PATH ? flags & for_path : flags),
		.mode = flags & O_CREAT ? mode & 07777 : 0,
		.resolve = resolve,
	};

	return (int)syscall(SYS_openat2, dir, path, &how, sizeof(how));
}

static bool is_denied(void)
{
	return errno == EACCES || errno == EPERM;
}

static int deny(void)
{
	errno = EACCES;
	return -1;
}

/* ------------------------------------------------------------------ files by identity */

/* Follows no link: one could lead to a file that root would open for any job. */
static int find_file(int dir, const char *path, int flags)
{
	return open_restricted(dir, path, O_PATH | O_CLOEXEC | (flags & O_NOFOLLOW), 0,
			       RESOLVE_NO_SYMLINKS);
}

/* Returns an O_PATH descriptor. /mfs grants one without the permission, but refuses its use. */
static int find_as_user(const struct briefing_file *b, int dir, const char *path, int flags)
{
	int fd = begin_as_user(b) ? find_file(dir, path, flags) : -1;

	if (fd >= 0 && syscall(SYS_faccessat2, fd, "", F_OK, AT_EMPTY_PATH | AT_EACCESS) < 0)
		fd = fd_close(fd);
	return (int)user_paths_end(fd);
}

/* Returns an O_PATH descriptor of a file in a directory that the user cannot search. */
static int find_as_root(const struct briefing_file *b, int dir, const char *path, int flags)
{
	int fd;

	identity_become_root();
	fd = find_file(dir, path, flags);
	identity_resume(b);
	return fd < 0 ? deny() : fd;
}

static int reopen_flags(int flags)
{
	return flags & ~(O_NOFOLLOW | O_TRUNC | O_CREAT);
}

static int reopen_as_root(const struct briefing_file *b, int found, int flags)
{
	int fd;

	identity_become_root();
	fd = plain_open(AT_FDCWD, fd_link(found).s, reopen_flags(flags), 0);
	identity_resume(b);
	return fd;
}

/*
 * Opens a file of the user whatever its mode. Where root has no rights, as on NFS, the owner widens
 * the mode for a moment.
 */
static int reopen_own(const struct briefing_file *b, int found, int flags)
{
	const struct fd_link link = fd_link(found);
	int fd = reopen_as_root(b, found, flags);
	struct stat st;

	if (fd >= 0 || !is_denied())
		return fd;
	if (begin_as_user(b) && syscall(SYS_fstat, found, &st) == 0 &&
	    syscall(SYS_chmod, link.s, (st.st_mode & 07777) | S_IRUSR | S_IWUSR) == 0) {
		fd = plain_open(AT_FDCWD, link.s, reopen_flags(flags), 0);
		syscall(SYS_chmod, link.s, st.st_mode & 07777);
	}
	return (int)user_paths_end(fd < 0 ? deny() : fd);
}

static const struct held_file *find_held(const struct briefing_file *b, const struct statx *st)
{
	struct held_file key = {file_inode(st->stx_ino), file_dev(st), file_mark(st), 0};
	const struct held_file *h =
		bsearch(&key, b->held, b->held_count, sizeof(key), held_compare);

	key.dev = 0;
	return h ? h : bsearch(&key, b->held, b->held_count, sizeof(key), held_compare);
}

static int access_of(int flags)
{
	if (flags & O_PATH)
		return 0;
	return ((flags & O_ACCMODE) == O_WRONLY ? 0 : R_OK) |
	       ((flags & O_ACCMODE) == O_RDONLY ? 0 : W_OK);
}

/* Opens what a dump needs beyond the job's own access. These descriptors never reach the job. */
static int reopen_for_dump(const struct briefing_file *b, int found, const struct statx *st,
			   int flags)
{
	/* criu looks up the files that the job watches from the top of their mounts. */
	if (S_ISDIR(st->stx_mode) && st->stx_attributes & STATX_ATTR_MOUNT_ROOT)
		return reopen_as_root(b, found, flags);
	/* It searches each file for a build ID, and does without one. */
	if (S_ISREG(st->stx_mode) && st->stx_nlink && find_held(b, st))
		return plain_open(AT_FDCWD, "/dev/null", flags & O_CLOEXEC, 0);
	return deny();
}

static bool is_in_proc_or_sys(int fd)
{
	struct statfs fs;

	return fstatfs(fd, &fs) < 0 || fs.f_type == PROC_SUPER_MAGIC || fs.f_type == SYSFS_MAGIC;
}

/* True for a file in /proc that belongs to root only until its process is restored. */
static bool is_of_users_process(const struct briefing_file *b, int fd)
{
	char name[PATH_MAX] = "";
	const char *rest = name + strlen("/proc/");
	uint64_t pid;

	syscall(SYS_readlink, fd_link(fd).s, name, sizeof(name) - 1);
	return is_below(name, "/proc") && number_take(&rest, 10, &pid) && pid != 1 &&
	       pid != b->placeholder && !strstr(rest, "/net/");
}

/* A job can make a dump name any such file, with any access (doc/jobs.md). */
static int reopen_beyond_job(const struct briefing_file *b, int found, int flags)
{
	if (is_in_proc_or_sys(found) &&
	    (b->task == BRIEFING_DUMP ? access_of(flags) & W_OK : !is_of_users_process(b, found)))
		return deny();
	return reopen_as_root(b, found, flags);
}

/*
 * Opens the file behind the O_PATH descriptor @found, which the user could not open. @reached says
 * that the user could find it.
 */
static int reopen_by_identity(const struct briefing_file *b, int found, bool reached, int flags)
{
	const struct held_file *held = NULL;
	struct statx st;

	if (stat_cached(found, &st) < 0)
		return -1;
	if (is_beyond_job(b, found))
		return reopen_beyond_job(b, found, flags);
	/* Only mosix-init writes there. */
	if (file_dev(&st) == b->run_dev && (!(access_of(flags) & W_OK) || getpid() == 1))
		return reopen_as_root(b, found, flags);
	if ((reached || file_dev(&st) == b->shm_dev) && st.stx_uid == b->uid)
		return reopen_own(b, found, flags);
	if (reached || b->task != BRIEFING_CHECKPOINT)
		held = find_held(b, &st);
	/* criu opens a working directory for reading, but does not read it. */
	if (held && (flags & O_PATH || (S_ISDIR(st.stx_mode) && !held->access)))
		return fcntl(found, flags & O_CLOEXEC ? F_DUPFD_CLOEXEC : F_DUPFD, 0);
	if (held && !(access_of(flags) & ~held->access))
		return reopen_as_root(b, found, flags);
	return b->task == BRIEFING_DUMP ? reopen_for_dump(b, found, &st, flags) : deny();
}

/* ------------------------------------------------------------------ opening */

/* True if criu is building the job's mounts, and opens @path only to mount on it. */
static bool is_mount_target(const struct briefing_file *b, const char *path, int flags)
{
	return b->task != BRIEFING_DUMP && !identity_keeps_user() && flags & O_PATH &&
	       strncmp(path, MOUNT_YARD, strlen(MOUNT_YARD)) == 0;
}

static int open_job_path(struct briefing_file *b, int dir, const char *path, int flags, mode_t mode)
{
	int fd = open_as_user(b, dir, path, flags, mode);
	_cleanup_fd_ int found = -1;
	bool reached;

	if (fd >= 0 || !is_denied() || flags & O_CREAT)
		return fd;
	if (is_mount_target(b, path, flags))
		return find_as_root(b, dir, path, flags);
	found = find_as_user(b, dir, path, flags);
	reached = found >= 0;
	if (!reached)
		found = find_as_root(b, dir, path, flags);
	fd = found < 0 ? -1 : reopen_by_identity(b, found, reached, flags);
	if (fd < 0 && is_denied())
		snprintf(b->denied, sizeof(b->denied), "%s", path);
	return fd;
}

/* Opens a link such as /proc/PID/fd/N, which leads to a file without passing a directory. */
static int open_proc_link(struct briefing_file *b, int dir, const char *path, int flags)
{
	_cleanup_fd_ int link = open_restricted(dir, path, O_PATH | O_NOFOLLOW | O_CLOEXEC, 0,
						RESOLVE_NO_MAGICLINKS);
	_cleanup_fd_ int found = -1;
	int fd;

	if (link < 0) /* the path goes on behind the link */
		return open_job_path(b, dir, path, flags, 0);
	if (flags & (O_PATH | O_NOFOLLOW))
		return plain_open(dir, path, flags, 0);
	found = plain_open(dir, path, O_PATH | O_CLOEXEC, 0);
	if (found < 0)
		return -1;
	/* A restore has no /proc for fd_link() at first. */
	if (is_beyond_job(b, found))
		return b->task == BRIEFING_DUMP ? reopen_beyond_job(b, found, flags)
						: plain_open(dir, path, flags, 0);
	fd = open_as_user(b, AT_FDCWD, fd_link(found).s, flags, 0);
	if (fd < 0 && is_denied())
		fd = reopen_by_identity(b, found, true, flags);
	if (fd < 0 && is_denied()) {
		memset(b->denied, 0, sizeof(b->denied));
		syscall(SYS_readlink, fd_link(found).s, b->denied, sizeof(b->denied) - 1);
		return deny();
	}
	return fd;
}

static int open_criu_path(struct briefing_file *b, int dir, const char *path, int flags,
			  mode_t mode)
{
	const int fd = open_restricted(dir, path, flags, mode, RESOLVE_NO_MAGICLINKS);

	return fd < 0 && errno == ELOOP ? open_proc_link(b, dir, path, flags) : fd;
}

int user_paths_open(int dir, const char *path, int flags, mode_t mode)
{
	struct briefing_file *b = in_force();
	int fd;

	if (!b)
		return plain_open(dir, path, flags, mode);
	if (!is_criu_path(b, dir, path))
		return open_job_path(b, dir, path, flags, mode);
	/* A restored process closes its /proc/PID to the others for a moment when it changes IDs.
	 */
	for (int tries = 1;; tries++) {
		fd = open_criu_path(b, dir, path, flags, mode);
		if (fd >= 0 || errno != EACCES || b->task == BRIEFING_DUMP || tries == PROC_TRIES)
			return fd;
		usleep(PROC_PAUSE_US);
	}
}

/* criu must also see mount points, and the names of held files, that the user cannot reach. */
int user_paths_stat(int dir, const char *path, struct stat *ret, int flags)
{
	const struct briefing_file *b = in_force();
	_cleanup_fd_ int found = -1;
	long r = -1;

	if (user_paths_begin_reading(dir, path))
		r = syscall(SYS_newfstatat, dir, path, ret, flags);
	if (user_paths_end(r) == 0 || !b || errno != EACCES)
		return (int)r;
	found = find_as_root(b, dir, path, flags & AT_SYMLINK_NOFOLLOW ? O_NOFOLLOW : 0);
	return found < 0 ? -1 : user_paths_fstat(found, ret);
}

/* /mfs refuses the user the attributes of a file that it has not let the user find. */
int user_paths_fstat(int fd, struct stat *ret)
{
	long r = syscall(SYS_fstat, fd, ret);
	const struct briefing_file *b = r < 0 && errno == EACCES ? in_force() : NULL;

	if (!b)
		return (int)r;
	identity_become_root();
	r = syscall(SYS_fstat, fd, ret);
	identity_resume(b);
	return (int)r;
}

void user_paths_mounted(void)
{
	const struct briefing_file *b = in_force();

	if (b)
		identity_keep_user(b);
}

void user_paths_suspend(bool on)
{
	suspended = on;
}
