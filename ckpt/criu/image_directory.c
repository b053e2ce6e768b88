/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Creates the in-memory directory for criu's images, computes its memory budget, recognises the
 * names of images, and reads and writes them. See image_directory.h.
 */
#include "ckpt/criu/image_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/vfs.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/cgroup_limits.h"
#include "common/word_list.h"

#define CRIU_BYTES (32u << 20) /* that criu and the worker need for themselves */

/* The base names of criu's images. A name may continue with "-" and a number. */
static const char *const image_names[] = {
	"apparmor",
	"bpfmap-data",
	"bpfmap-file",
	"cgroup",
	"core",
	"cpuinfo",
	"creds",
	"eventfd",
	"eventpoll",
	"eventpoll-tfd",
	"ext-files",
	"fanotify",
	"fanotify-mark",
	"fdinfo",
	"fifo",
	"fifo-data",
	"filelocks",
	"files",
	"fs",
	"ghost-file",
	"ids",
	"inetsk",
	"inotify",
	"inotify-wd",
	"inventory",
	"ipcns-msg",
	"ipcns-sem",
	"ipcns-shm",
	"ipcns-var",
	"itimers",
	"kept", /* ours: ckpt/kept/outcome.h */
	"memfd",
	"mm",
	"mountpoints",
	"netlinksk",
	"netns",
	"ns-files",
	"packetsk",
	"pagemap",
	"pagemap-shmem",
	"pages",
	"pages-shmem",
	"pidfd",
	"pidns",
	"pipes",
	"pipes-data",
	"posix-timers",
	"pstree",
	"reg-files",
	"remap-fpath",
	"renamed", /* ours: ckpt/kept/renamed.h */
	"rlimit",
	"seccomp",
	"sigacts",
	"signal-p",
	"signal-s",
	"signalfd",
	"sk-queues",
	"tcp-stream",
	"timens",
	"timerfd",
	"tmpfs-dev",
	"tmpfs",
	"tty",
	"tty-data",
	"tty-info",
	"unixsk",
	"userns",
	"utsns",
	"vmas",
};

static int set_option(int fs, const char *key, const char *value)
{
	return fsconfig(fs, FSCONFIG_SET_STRING, key, value, 0) < 0 ? -errno : 0;
}

int images_open(uint64_t size)
{
	_cleanup_fd_ int fs = fsopen("tmpfs", FSOPEN_CLOEXEC);
	char text[32];
	int dir, r;

	if (fs < 0)
		return -errno;
	/* Without any limit, a tmpfs does not count its blocks for images_used(). */
	snprintf(text, sizeof(text), "%llu", (unsigned long long)(size ? size : INT64_MAX / 2));
	r = set_option(fs, "size", text);
	if (r == 0)
		r = set_option(fs, "mode", "0700");
	if (r < 0)
		return r;
	if (fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
		return -errno;
	dir = fsmount(fs, FSMOUNT_CLOEXEC,
		      MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC);
	return dir < 0 ? -errno : dir;
}

static uint64_t free_memory(bool with_swap)
{
	_cleanup_free_ char *text = NULL;
	uint64_t total = UINT64_MAX, swap_total = UINT64_MAX, free, swap;
	struct limits limits;

	if (file_read_at(AT_FDCWD, "/proc/meminfo", 64 << 10, &text, NULL) < 0)
		return 0;
	free = number_after(text, "MemAvailable:", 10) * 1024;
	swap = number_after(text, "SwapFree:", 10) * 1024;
	if (cgroup_limits_find(&limits, "") == 0) {
		cgroup_limits_headroom(&limits, &total, &free);
		cgroup_limits_swap(&limits, &swap_total, &swap);
	}
	return with_swap ? free + swap : free;
}

uint64_t images_memory_budget(void)
{
	return free_memory(false) / 10 * 9;
}

uint64_t images_memory_limit(void)
{
	const uint64_t free = free_memory(true);

	return free > CRIU_BYTES ? free - CRIU_BYTES : 0;
}

uint64_t images_used(int dir)
{
	struct statfs st;

	if (fstatfs(dir, &st) < 0)
		return 0;
	return (uint64_t)(st.f_blocks - st.f_bfree) * (uint64_t)st.f_bsize;
}

static bool is_number(const char *s, size_t len)
{
	return len >= 1 && len <= 20 && strspn(s, "0123456789abcdef") >= len;
}

static bool is_known_name(const char *name, size_t len)
{
	for (size_t i = 0; i < ARRAY_SIZE(image_names); i++) {
		size_t n = strlen(image_names[i]);

		if (len < n || memcmp(name, image_names[i], n) != 0)
			continue;
		if (len == n || (name[n] == '-' && is_number(name + n + 1, len - n - 1)))
			return true;
	}
	return false;
}

static bool has_suffix(const char *name, size_t len, const char *suffix)
{
	size_t n = strlen(suffix);

	return len > n && memcmp(name + len - n, suffix, n) == 0;
}

bool images_is_image_name(const char *name)
{
	size_t len = strnlen(name, IMAGE_NAME_MAX);

	if (strcmp(name, SHM_IMAGE) == 0 || strcmp(name, SHM_LINKS_IMAGE) == 0)
		return true;

	if (len == IMAGE_NAME_MAX || !has_suffix(name, len, ".img"))
		return false;
	len -= strlen(".img");
	if (strncmp(name, "tmpfs-", 6) == 0 && has_suffix(name, len, ".tar.gz"))
		len -= strlen(".tar.gz");
	return is_known_name(name, len);
}

int images_read(int dir, const char *name, size_t max, uint8_t **ret, size_t *ret_len)
{
	return file_read_at(dir, name, max, (char **)ret, ret_len);
}

int images_write(int dir, const char *name, const uint8_t *data, size_t len)
{
	_cleanup_fd_ int fd =
		openat(dir, name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0)
		return -errno;
	return fd_write_full(fd, data, len);
}

static int each_file(int dir, bool images, int (*fn)(void *arg, const char *name), void *arg)
{
	_cleanup_dir_ DIR *d = NULL;
	struct dirent *e;
	int r = fd_opendir(dir, ".", &d);

	while (r == 0 && (e = readdir(d))) {
		if (images_is_image_name(e->d_name) == images)
			r = fn(arg, e->d_name);
	}
	return r;
}

int images_each(int dir, int (*fn)(void *arg, const char *name), void *arg)
{
	return each_file(dir, true, fn, arg);
}

static int refuse_unknown(void *arg, const char *name)
{
	/* A job cannot switch connection tracking on, so those images are empty. */
	static const char *const harmless[] = {"netns-ct-", "netns-exp-", "stats-", "irmap-cache",
					       NULL};

	if (*name == '.' || has_suffix(name, strlen(name), ".log") ||
	    word_list_has_prefix_of(harmless, name))
		return 0;
	return err_set(arg, -ENOTSUP,
		       "criu has saved a part of the job that this version of MOSIX does not know "
		       "(%s). Upgrade MOSIX, or install an older criu.",
		       name);
}

int images_check_known(int dir, struct err *e)
{
	const int r = each_file(dir, false, refuse_unknown, e);

	return r < 0 && r != -ENOTSUP ? err_sys(e, r, "Cannot read the job's images") : r;
}
