/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the jobs' working directories, and compares their paths; see working_directories.h. */
#include "mfsfuse/client/session/working_directories.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>
#include <xxhash.h>
#include <linux/openat2.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/number.h"
#include "common/rights/file_user.h"
#include "common/scope_lock.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/wire/start_thread.h"

#define PAUSE_US 250000
#define PAUSE_MAX_US 20000000
#define CPU_SHARE 200 /* the searches take at most this fraction of a CPU */
#define JOB_PIDS_MAX 4096
#define JOB_DIRS_MAX 128 /* so that one job cannot crowd out the others */
#define LOOKUP_MS 5000
/* A job may see the directory under another path for good, so a lookup is not repeated at once. */
#define LOOKUP_AGAIN_MS 30000

struct directory {
	uint64_t id; /* of its inode */
	struct mfs_fh fh;
	pid_t pid;       /* of a process that works there */
	bool is_of_home; /* that process has the server's "/" */
	UT_hash_handle hh;
};

/* The directories of one server. Whoever has set is_busy owns the rest. */
struct server_dirs {
	struct task task;
	struct peer *peer;
	atomic_bool is_busy;
	bool is_listed; /* in the current search; for the thread only */
	bool may_hold;  /* the server may hold a directory */
	struct directory *dirs;
	uint8_t *reply;
	size_t reply_len;
	struct server_dirs *next;
};

static struct server_dirs *servers; /* for the thread only; they are never freed */

/* ------------------------------------------------------------------ following a rename */

struct lookup {
	pid_t pid;
	const char *path;
};

/* Runs in a child. The server checks the rights of the process's user. */
static int look_up(void *arg)
{
	const struct lookup *l = arg;
	_cleanup_fd_ int root = open(proc_path(l->pid, "root").s, O_PATH | O_CLOEXEC);
	_cleanup_free_ char *status = NULL;

	if (root < 0 || proc_read(l->pid, "status", &status) < 0)
		return -ESRCH;
	file_user_set_gid((gid_t)number_after(status, "\nGid:", 10));
	file_user_set_uid((uid_t)number_after(status, "\nUid:", 10));
	return MIN(open_resolved(root, l->path, O_PATH | O_DIRECTORY,
				 RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS),
		   0);
}

static void follow(const struct directory *d, const char *path, size_t len)
{
	static _Atomic uint64_t tried[256];
	char here[PATH_MAX], there[PATH_MAX];
	const ssize_t n = readlink(proc_path(d->pid, "cwd").s, here, sizeof(here));
	uint64_t hash = d->id + (uint64_t)clock_ms() / LOOKUP_AGAIN_MS;

	if (n <= 0 || !len || len >= sizeof(there) ||
	    ((size_t)n == len && !memcmp(here, path, len)))
		return;
	hash = XXH3_64bits_withSeed(path, len, XXH3_64bits_withSeed(here, (size_t)n, hash));
	if (atomic_exchange(&tried[d->id % ARRAY_SIZE(tried)], hash) == hash)
		return;
	memcpy(there, path, len);
	there[len] = '\0';
	(void)child_call("mosix-mfs-cwd", look_up, &(struct lookup){d->pid, there}, LOOKUP_MS);
}

static void end_round(struct server_dirs *s)
{
	struct directory *d, *next;

	HASH_ITER (hh, s->dirs, d, next) {
		HASH_DEL(s->dirs, d);
		free(d);
	}
	free(steal_ptr(s->reply));
	s->is_busy = false;
}

static void follow_all(struct task *task)
{
	struct server_dirs *s = (struct server_dirs *)task;
	struct unpacker in = {.data = s->reply, .len = s->reply_len};

	for (const struct directory *d = s->dirs; d; d = d->hh.next) {
		size_t len;
		const char *path = mfs_get_string(&in, &len);

		if (!in.failed && d->is_of_home)
			follow(d, path, len);
	}
	end_round(s);
}

/* ------------------------------------------------------------------ telling the servers */

/* The call keeps the address of its server_dirs in `off`. */
static void done_work_in(struct call *c, struct result *r)
{
	struct server_dirs *s = (struct server_dirs *)(uintptr_t)c->off;

	s->may_hold = s->dirs || !r->h;
	s->reply = r->err || !s->dirs ? NULL : malloc(r->in.len + 1);
	if (!s->reply) {
		end_round(s);
		return;
	}
	s->reply_len = r->in.len;
	memcpy(s->reply, r->in.data, r->in.len);
	peer_work(s->peer, TASK_QUESTIONS, 0, &s->task);
}

static bool is_connected(struct peer *p)
{
	LOCK_SCOPE(&p->lock);
	return p->stream;
}

static void tell_server(struct server_dirs *s)
{
	struct call *c = NULL;

	if ((s->dirs || s->may_hold) && is_connected(s->peer))
		c = call_new_internal(s->peer, MFS_OP_WORK_IN, &(struct mfs_fh){0},
				      HASH_COUNT(s->dirs) * (size_t)MFS_FH_SIZE);
	if (!c) {
		end_round(s);
		return;
	}
	for (const struct directory *d = s->dirs; d; d = d->hh.next)
		mfs_put_fh(&c->out, &d->fh);
	c->off = (uintptr_t)s;
	call_send(c, done_work_in);
}

/* ------------------------------------------------------------------ searching */

/* An earlier mosix-mfs may have left directories at the server. */
static void add_server(struct peer *p)
{
	struct server_dirs *s = calloc(1, sizeof(*s));

	if (!s)
		return;
	s->task.run = follow_all;
	s->peer = p;
	s->may_hold = true;
	LL_PREPEND(servers, s);
}

static struct server_dirs *find_server(const struct peer *p)
{
	struct server_dirs *s;

	LL_SEARCH_SCALAR(servers, s, peer, p);
	return s;
}

/* Returns the inode in which @pid works, or NULL. Neither call makes a request. */
static struct inode *inode_of(pid_t pid)
{
	const struct proc_path link = proc_path(pid, "cwd");
	union {
		struct file_handle h;
		uint8_t room[sizeof(struct file_handle) + MAX_HANDLE_SZ];
	} u = {.h.handle_bytes = MAX_HANDLE_SZ};
	_cleanup_inode_ struct inode *i = NULL;
	uint32_t id[2];
	struct statx st;
	int mount;

	if (name_to_handle_at(AT_FDCWD, link.s, &u.h, &mount, AT_SYMLINK_FOLLOW) < 0 ||
	    u.h.handle_bytes < sizeof(id))
		return NULL;
	memcpy(id, u.room + offsetof(struct file_handle, f_handle), sizeof(id));
	i = inode_get((uint64_t)id[0] << 32 | id[1]);
	if (!i || !i->peer || peer_is_sealed(i->peer) ||
	    statx(AT_FDCWD, link.s, AT_STATX_DONT_SYNC, 0, &st) < 0 || st.stx_dev_major != 0 ||
	    st.stx_ino != inode_attr(i).ino)
		return NULL;
	return steal_ptr(i);
}

/* Returns true if the directory is new. */
static bool add_directory(pid_t pid, uint64_t job)
{
	_cleanup_inode_ struct inode *i = inode_of(pid);
	struct server_dirs *s = i ? find_server(i->peer) : NULL;
	struct directory *d;

	if (!s || !s->is_listed || i->fh.kind == MFS_FH_ROOT ||
	    HASH_COUNT(s->dirs) == MFS_WORKING_DIRS_MAX)
		return false;
	HASH_FIND(hh, s->dirs, &i->id, sizeof(i->id), d);
	if (d)
		return false;
	HASH_ADD_NEW(s->dirs, id, i->id, d);
	if (!d)
		return false;
	d->fh = i->fh;
	d->pid = pid;
	d->is_of_home = !i->peer->view && i->peer->number == jobid_home(job);
	return true;
}

static bool add_job(const char *cgroup, uint64_t job, void *unused)
{
	static pid_t pids[JOB_PIDS_MAX];
	const int count =
		jobid_home(job) == client.self ? 0 : cgroup_pids(cgroup, pids, JOB_PIDS_MAX);

	for (int n = 0, dirs = 0; n < MIN(count, JOB_PIDS_MAX) && dirs < JOB_DIRS_MAX; n++)
		dirs += add_directory(pids[n], job);
	return false;
}

static void search(void)
{
	struct server_dirs *s;

	for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
		if (!peer_is_sealed(p) && !find_server(p))
			add_server(p);
	LL_FOREACH (servers, s)
		s->is_listed = !atomic_exchange(&s->is_busy, true);
	callers_each_job(add_job);
	LL_FOREACH (servers, s)
		if (s->is_listed)
			tell_server(s);
}

static void *search_for_ever(void *unused)
{
	for (;;) {
		const int64_t begun_nsec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID);
		int64_t used_usec;

		search();
		used_usec = (clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) - begun_nsec) / 1000;
		usleep((useconds_t)MAX(PAUSE_US, MIN(used_usec * CPU_SHARE, PAUSE_MAX_US)));
	}
	return NULL;
}

int working_dirs_start(void)
{
	return thread_start(search_for_ever, NULL, 0);
}
