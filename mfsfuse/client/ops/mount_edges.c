/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the programs that open the top of a file system; see mount_edges.h. */
#include "mfsfuse/client/ops/mount_edges.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/job_id.h"
#include "common/mfs/job_marks.h"
#include "common/scope_lock.h"
#include "common/system/held_call.h"
#include "common/system/proc.h"
#include "common/system/walkers.h"
#include "common/user_count.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/lock_notices.h"
#include "mfsfuse/client/ops/open.h"
#include "mfsfuse/wire/start_thread.h"

#define USER_THREADS_MAX 128u
#define STACK_BYTES (256u << 10)
#define SLEEP_TRIES 2000
#define SLEEP_PAUSE_US 500

/* Each has its own thread, because a caller can make the reading of its memory block. */
struct edge_request {
	fuse_req_t req;
	uint64_t context;
	struct inode *dir;
	struct fuse_file_info fi;
	const struct walker *walker;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct user_count *threads; /* protected by that lock */

static bool is_top_of_node(const struct inode *dir)
{
	return dir->peer && dir->fh.kind == MFS_FH_ROOT;
}

static bool is_on_other_device(struct inode *dir, struct inode *parent)
{
	const struct mfs_attr a = inode_attr(dir), b = inode_attr(parent);

	if (a.flags >> MFS_ATTR_DEVICE_SHIFT && b.flags >> MFS_ATTR_DEVICE_SHIFT)
		return (a.flags ^ b.flags) >> MFS_ATTR_DEVICE_SHIFT;
	/* An earlier process leaves only the inode numbers. */
	return (a.ino ^ b.ino) >> FILE_MARK_SHIFT;
}

/* A job's /mfs has no peer, and shares its device number with the job's "/". */
static bool is_top(struct inode *dir)
{
	_cleanup_inode_ struct inode *parent = inode_parent(dir);

	return !dir->peer || is_top_of_node(dir) || (parent && is_on_other_device(dir, parent));
}

static const struct walker *walker_of(pid_t tid)
{
	_cleanup_free_ char *name = NULL;

	if (proc_read(tid, "comm", &name) < 0)
		return NULL;
	name[strcspn(name, "\n")] = '\0';
	return walker_find(name);
}

/* The kernel passes a request on before its thread sleeps, but /proc shows the call only then. */
static bool await_call(pid_t tid, struct held_call *ret)
{
	for (int i = 0; i < SLEEP_TRIES; i++, usleep(SLEEP_PAUSE_US))
		if (held_call_of(tid, ret))
			return true;
	return false;
}

static bool is_open_top(pid_t tid, int fd, const char *cwd, const struct walker_command *command)
{
	char path[PATH_MAX] = "";
	const char *rest = path + strlen(cwd);

	if (readlink(proc_path(tid, "fd/%d", fd).s, path, sizeof(path) - 1) < 0)
		return false;
	if (!strcmp(path, cwd) || walker_has_top(command, cwd, path))
		return true;
	return path_is_within(path, cwd) && walker_has_top(command, cwd, rest + (*rest == '/'));
}

/* False if the thread's open() goes down from another directory of its walk, or may do so. */
static bool is_top_of_walk(pid_t tid, const struct walker_command *command)
{
	char path[PATH_MAX] = "", cwd[PATH_MAX] = "";
	struct held_call call;
	int fd;

	if (!await_call(tid, &call) || call.number != SYS_openat ||
	    readlink(proc_path(tid, "cwd").s, cwd, sizeof(cwd) - 1) < 0)
		return false;
	(void)held_call_read(&call, call.args[1], path, sizeof(path) - 1);
	fd = (int)call.args[0];
	if (!strcmp(path, "..")) /* fts(3) on its way back */
		return true;
	if (fd != AT_FDCWD) /* rsync gets each directory with O_PATH first */
		return !strcmp(path, ".") && is_open_top(tid, fd, cwd, command);
	return !strcmp(path, ".") || walker_has_top(command, cwd, path);
}

/* A job's stat shims give each disk of its home, and /mfs, a device of its own. */
static bool sees_edge(uint64_t job, const struct inode *dir)
{
	return (!dir->peer || dir->peer->number == jobid_home(job)) &&
	       job_mark_is_set(job, JOB_MARK_HOME_NUMBERS);
}

/* Returns 0 if the directory may be opened, or a negative errno. */
static int judge(const struct edge_request *q)
{
	const struct fuse_ctx *caller = fuse_req_ctx(q->req);
	const uint64_t job = caller_job(caller->pid);
	struct walker_command command = {.walker = q->walker};
	_cleanup_free_ char *words = NULL;
	const int r = file_read_at(AT_FDCWD, proc_path(caller->pid, "cmdline").s,
				   WALKER_COMMAND_MAX, &words, &command.len);

	if (r < 0)
		return r;
	command.words = words;
	if (!walker_has_edge_option(&command) || sees_edge(job, q->dir))
		return 0;
	if (!is_top_of_walk(caller->pid, &command)) {
		lock_notices_mount_edge(job);
		return -EXDEV;
	}
	/*
	 * A walk from "/" skips the sealed trees. Without O_NONBLOCK it is no walk: find opens its
	 * working directory only to return there.
	 */
	if (is_top_of_node(q->dir) && q->dir->peer->number == jobid_home(job) &&
	    q->fi.flags & O_NONBLOCK)
		lock_notices_mount_edge(job);
	return 0;
}

static void *answer_request(void *request)
{
	_cleanup_free_ struct edge_request *q = request;
	_cleanup_inode_ struct inode *dir = q->dir;
	const uid_t uid = fuse_req_ctx(q->req)->uid;
	const int r = judge(q);

	request_adopt(q->context);
	if (r < 0)
		fuse_reply_err(q->req, -r);
	else
		client_opendir(q->req, dir->id, &q->fi);
	LOCK_SCOPE(&lock);
	user_count_remove(&threads, uid);
	return NULL;
}

/* The thread takes @q, unless this returns false. */
static bool start_thread(struct edge_request *q)
{
	const uid_t uid = fuse_req_ctx(q->req)->uid;

	LOCK_SCOPE(&lock);
	if (!user_count_add(&threads, uid, USER_THREADS_MAX))
		return false;
	if (thread_start(answer_request, q, STACK_BYTES) == 0)
		return true;
	user_count_remove(&threads, uid);
	return false;
}

void mount_edges_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct inode *dir = inode_get(ino);
	const struct walker *walker = dir && is_top(dir) ? walker_of(fuse_req_ctx(req)->pid) : NULL;
	struct edge_request *q = walker ? malloc(sizeof(*q)) : NULL;

	if (q) {
		*q = (struct edge_request){req, request_context(), dir, *fi, walker};
		if (start_thread(q))
			return;
	}
	free(q);
	inode_put(dir);
	if (walker)
		fuse_reply_err(req, ENOMEM);
	else
		client_opendir(req, ino, fi);
}
