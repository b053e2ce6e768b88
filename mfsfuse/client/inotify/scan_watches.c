/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * In mosix-mfs-inotify: finds the inotify watches on the mount in /proc/PID/fdinfo, and reports
 * changes in them to mosix-mfs. See replay.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"
#include "common/user_count.h"
#include "mfsfuse/client/inotify/scan_and_replay.h"
#include "mfsfuse/wire/hash_table.h"
#include "mfsfuse/wire/job_groups.h"

#define PROCESSES_MAX 4096 /* per job */
#define USER_ROWS_MAX 10000u
#define FDINFO_MAX (4 << 20)

struct row {
	struct row_key {
		uint64_t inode;
		uint32_t uid;
		uint32_t pad;
	} key;
	struct watcher w;
	uint32_t mask; /* found in the current scan */
	UT_hash_handle hh;
};

static struct row *rows;
static struct user_count *users;
static unsigned int kernel_dev, sealed_dev; /* the mounts' devices, in the kernel's encoding */

/* ------------------------------------------------------------------ a process */

struct owner {
	uint64_t job;
	uint32_t uid, gid;
};

/* Returns NULL if out of memory or if the user has reached the limit. */
static struct row *row_new(const struct row_key *key, const struct owner *o)
{
	struct row *r;

	if (!user_count_add(&users, o->uid, USER_ROWS_MAX))
		return NULL;
	HASH_ADD_NEW(rows, key, *key, r);
	if (!r) {
		user_count_remove(&users, o->uid);
		return NULL;
	}
	r->w = (struct watcher){.inode = key->inode, .job = o->job, .uid = o->uid, .gid = o->gid};
	return r;
}

static void row_free(struct row *r)
{
	user_count_remove(&users, r->key.uid);
	HASH_DEL(rows, r);
	free(r);
}

static void add_watch(uint64_t inode, uint32_t mask, const struct owner *o)
{
	const struct row_key key = {.inode = inode, .uid = o->uid};
	struct row *r;

	HASH_FIND(hh, rows, &key, sizeof(key), r);
	if (!r)
		r = row_new(&key, o);
	if (r)
		r->mask |= mask;
}

/* Parses "inotify wd:1 ino:… sdev:83 mask:2 … fhandle-bytes:c fhandle-type:81 f_handle:…". */
static void parse_fdinfo_line(const char *line, const struct owner *o)
{
	unsigned int dev, mask, bytes, type;
	uint32_t high, low;

	if (sscanf(line,
		   "inotify wd:%*x ino:%*x sdev:%x mask:%x ignored_mask:%*x fhandle-bytes:%x "
		   "fhandle-type:%x f_handle:%8" SCNx32 "%8" SCNx32,
		   &dev, &mask, &bytes, &type, &high, &low) != 6 ||
	    (dev != kernel_dev && dev != sealed_dev) || type != FUSE_HANDLE_TYPE)
		return;
	/* The kernel prints the handle byte by byte. */
	add_watch((uint64_t)be32toh(high) << 32 | be32toh(low), mask & IN_ALL_EVENTS, o);
}

static void scan_descriptor(pid_t pid, const char *number, const struct owner *o)
{
	_cleanup_free_ char *text = NULL;
	char *save, *line;

	if (file_read_at(AT_FDCWD, proc_path(pid, "fdinfo/%s", number).s, FDINFO_MAX, &text, NULL) <
	    0)
		return;
	for (line = strtok_r(text, "\n", &save); line; line = strtok_r(NULL, "\n", &save))
		parse_fdinfo_line(line, o);
}

static void scan_process(pid_t pid, uint64_t job)
{
	_cleanup_(proc_fds_done) struct proc_fds fds = {0};
	struct owner o = {.job = job};

	if (proc_fds_open(&fds, pid) < 0)
		return;
	while (proc_fds_next(&fds))
		if (proc_fds_is(&fds, "anon_inode:inotify") &&
		    proc_fs_ids(pid, &o.uid, &o.gid) == 0)
			scan_descriptor(pid, fds.name, &o);
}

/* ------------------------------------------------------------------ all processes */

static bool scan_job(const char *path, uint64_t job, void *arg)
{
	static pid_t pids[PROCESSES_MAX];
	int n = cgroup_pids(path, pids, PROCESSES_MAX);

	for (int i = 0; i < n && i < PROCESSES_MAX; i++)
		scan_process(pids[i], job);
	return false;
}

static void scan_all(void)
{
	_cleanup_dir_ DIR *d = NULL;
	const struct dirent *e;
	struct job_groups jobs;

	job_groups_find(&jobs);
	if (job_groups_exist(&jobs)) {
		job_groups_each(&jobs, scan_job, NULL);
		return;
	}
	if (fd_opendir(AT_FDCWD, "/proc", &d) < 0)
		return;
	while ((e = readdir(d))) {
		if (*e->d_name >= '0' && *e->d_name <= '9')
			scan_process((pid_t)number_after(e->d_name, "", 10), 0);
	}
}

/* ------------------------------------------------------------------ reporting */

static int send_watcher(int sock, const struct watcher *w)
{
	return send(sock, w, sizeof(*w), MSG_NOSIGNAL) < 0 ? -errno : 0;
}

/*
 * Reports ended watches last. If a watch passes to another user, as in a restore, mosix-mfs would
 * otherwise unsubscribe and subscribe, and the server may run those requests in either order.
 */
static int send_differences(int sock)
{
	struct row *r, *next;
	int err = 0;

	HASH_ITER (hh, rows, r, next) {
		const bool changed = r->mask != r->w.mask;

		r->w.mask = r->mask;
		r->mask = 0;
		if (err == 0 && changed && r->w.mask)
			err = send_watcher(sock, &r->w);
	}
	HASH_ITER (hh, rows, r, next) {
		if (r->w.mask)
			continue;
		err = err < 0 ? err : send_watcher(sock, &r->w);
		row_free(r);
	}
	return err < 0 ? err : send_watcher(sock, &(struct watcher){.inode = 0});
}

int inotify_scan(const char *mountpoint, const char *sealed, int sock)
{
	struct stat st;

	if (sealed && stat(sealed, &st) == 0)
		sealed_dev = file_kernel_dev(st.st_dev);
	if (stat(mountpoint, &st) == 0) {
		kernel_dev = file_kernel_dev(st.st_dev);
		scan_all();
	}
	return send_differences(sock);
}
