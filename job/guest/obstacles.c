/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches for obstacles to a move; see obstacles.h. All but the last part runs in an inspector. */
#include "job/guest/obstacles.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "ckpt/movable/databases.h"
#include "ckpt/movable/fortran_files.h"
#include "ckpt/movable/name_service.h"
#include "ckpt/movable/polled_files.h"
#include "ckpt/movable/shared_files.h"
#include "ckpt/movable/tree_walks.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "ckpt/state/descriptor_locks.h"
#include "ckpt/state/open_twice.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/mfs/lost_writes.h"
#include "common/mount_point.h"
#include "common/safe_text.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"
#include "job/guest/family/borrowed.h"
#include "job/guest/family/save_check.h"
#include "job/guest/tether/tail.h"

/* Less than home waits for a reply to explain, and for progress of a move. */
#define RUNNING_SECONDS TEST_NUMBER("guest/inspect-seconds", 18)
#define FROZEN_SECONDS TEST_NUMBER("guest/inspect-seconds", 10)

struct question {
	enum obstacle_search search;
	bool takes_locks; /* the destination knows offers of locks */
	ino_t stdio[STDIO_PIPES_MAX];
	size_t stdio_count;
};

/* Short-lived reasons not to freeze the job for a move just now. */
struct findings {
	bool unknown;           /* the processes cannot be listed */
	bool vfork;             /* criu cannot stop a parent until its vfork() child has executed */
	const char *write_lock; /* why a write lock cannot move */
	bool offers_lock;       /* one can, but the job may be about to release it */
	bool pledges_lock;      /* see struct moment */
	pid_t pid;              /* the process that was checked last, and so has the reason */
	int fd;                 /* likewise its descriptor */
	enum movable_waiting waiting; /* what waits at one of the job's sockets */
	bool fd_in_flight; /* a descriptor is in flight: criu would reopen it by name, unchecked */
	bool follows_name; /* no reason by itself: see struct moment */
	bool name_lookup;  /* a process waits for the name service */
	bool has_events;   /* they wait in an inotify instance, and only a move repeats them */
	bool locks_dir;    /* at home: another node cannot keep that lock */
	bool dev_tty_open; /* /dev/tty is open and refers to the job's own terminal */
	char *walked_dir;  /* a directory that is being read; the caller frees the path */
	bool copies_tree;  /* a process is a recursive cp */
	enum walk_begun begun; /* known only if frozen; never set with another reason */
	uint64_t faults;       /* how often the processes have waited for a page */
};

/* Writes what the job does to @e, and returns when to try again. */
static const char *describe_obstacle(const struct findings *m, struct err *e)
{
	if (m->vfork) {
		err_set(e, 0,
			"one of its processes waits for a child that has not executed its program "
			"yet (vfork)");
	} else if (m->write_lock) {
		err_set(e, 0, "it holds a file locked for writing, %s, %s",
			descriptor_name(m->pid, m->fd).s, m->write_lock);
		return "when it does not";
	} else if (m->locks_dir) {
		err_set(e, 0, "it holds a lock on the directory %s",
			descriptor_name(m->pid, m->fd).s);
		return "when it does not";
	} else if (m->waiting == MOVABLE_CONNECTION) {
		err_set(e, 0, "it has not accepted a connection to one of its unix sockets yet");
	} else if (m->waiting == MOVABLE_DATAGRAM) {
		err_set(e, 0, "it has unread datagrams on a UDP socket");
		return "in a moment, or start it with mosix-run --net";
	} else if (m->fd_in_flight) {
		err_set(e, 0, "a descriptor waits in one of its unix sockets");
		return "when it has been received";
	} else if (m->name_lookup) {
		err_set(e, 0, "it waits for a reply from the name service");
	} else if (m->has_events) {
		err_set(e, 0, "it has unread inotify events");
	} else if (m->dev_tty_open) {
		err_set(e, 0, "it has /dev/tty open");
		return "when that is closed";
	} else if (m->walked_dir) {
		err_set(e, 0,
			"it is reading the directory %.200s, whose device differs on another node",
			m->walked_dir);
	} else if (m->copies_tree) {
		err_set(e, 0, "it runs a recursive cp, and device numbers differ on another node");
		return "when that is done";
	} else if (m->begun == WALK_AT_FILE) {
		err_set(e, 0, "it is about to open a file that it has looked at");
	} else {
		err_set(e, 0, "it is about to read a directory");
	}
	return "in a moment";
}

/* Describes the reason in @m for the user. Must not be called for a mere doubt. */
static void explain_moment(const struct findings *m, struct err *e)
{
	_cleanup_free_ char *comm = NULL;
	const char *when;
	struct err what;
	pid_t inner = 0;

	if (m->unknown) {
		err_set(e, 0, "its processes cannot be listed");
		return;
	}
	when = describe_obstacle(m, &what);
	if (proc_ns_pid(m->pid, &inner) < 0 || proc_read(m->pid, "comm", &comm) < 0)
		err_set(e, 0, "%s; try again %s", what.text, when);
	else
		err_set(e, 0, "%s, in process %d (%.*s); try again %s", what.text, (int)inner,
			(int)strcspn(comm, "\n"), comm, when);
	text_make_safe(e->text);
}

/* True if other nodes reach the file through this node's mosix-mfsd. */
static bool is_served_here(const struct job_copy *c, const char *name)
{
	const struct engine_mount *best = NULL;

	for (size_t i = 0; i < c->container.mount_count; i++) {
		const struct engine_mount *m = &c->container.mounts[i];

		if (path_is_within(name, m->mountpoint) &&
		    (!best || strlen(m->mountpoint) >= strlen(best->mountpoint)))
			best = m;
	}
	return job_copy_is_at_home(c) && (!best || best->of_home) && !path_is_within(name, "/proc");
}

/* What the search for write locks needs to know, and what it learns on its way. */
struct lock_search {
	const struct question *question;
	struct remote_locks remote;
	struct open_twice twice;
};

/* Returns why the write locks @l cannot move without being free for a moment, or NULL. */
static const char *lock_obstacle(const struct job_copy *c, struct lock_search *s, pid_t pid, int fd,
				 const struct descriptor_locks *l)
{
	struct stat st;

	if (l->incomplete)
		return "whose locks cannot all be listed";
	if (l->exclusive & LOCK_KIND_LEASE)
		return "with a lease";
	if (stat(proc_path(pid, "fd/%d", fd).s, &st) < 0 || !S_ISREG(st.st_mode) || !st.st_nlink ||
	    (!l->remote && !is_served_here(c, descriptor_name(pid, fd).s)))
		return "which is no regular file that all nodes share";
	if (descriptor_locks_need_pledge(l) && st.st_uid != c->spec->uid)
		return "which has a POSIX lock and belongs to another user";
	if (l->held & (l->held - 1))
		return "with several kinds of lock";
	if (open_twice_is(&s->twice, pid, fd))
		return "which it has open twice";
	if (!s->question->takes_locks ||
	    (l->remote ? !remote_locks_can_offer(pid, fd) : stat(MFS_LOCKS_SOCK, &st) < 0))
		return "and the destination or the file's node runs an older version";
	return NULL;
}

/*
 * Detects /dev/tty opened on the job's own terminal. criu resolves /dev/tty only among the
 * terminals that it saves, and ours is external.
 */
static bool is_our_tty(int fds, const char *name, pid_t pid, pid_t init)
{
	struct stat st;

	return fstatat(fds, name, &st, 0) == 0 && S_ISCHR(st.st_mode) &&
	       st.st_rdev == makedev(5, 0) && getsid(pid) == init;
}

static bool locks_directory(const struct job_copy *c, pid_t pid, int fd, const char *info)
{
	struct stat st;

	return !job_copy_is_saving(c) && strstr(info, " FLOCK ") &&
	       stat(proc_path(pid, "fd/%d", fd).s, &st) == 0 && S_ISDIR(st.st_mode) &&
	       is_served_here(c, descriptor_name(pid, fd).s);
}

static bool has_unread_events(pid_t pid, const struct proc_fds *f)
{
	_cleanup_fd_ int fd =
		proc_fds_is(f, "anon_inode:inotify") ? tasks_copy_fd(pid, f->number) : -1;

	return fd >= 0 && fd_poll(fd, POLLIN, 0);
}

static bool is_walking(const struct findings *m)
{
	return m->walked_dir || m->copies_tree;
}

static bool has_obstacle(const struct findings *m)
{
	return m->unknown || m->vfork || is_walking(m) || m->write_lock || m->locks_dir ||
	       m->dev_tty_open || m->waiting || m->fd_in_flight || m->name_lookup || m->has_events;
}

static void check_process(const struct job_copy *c, pid_t pid, struct lock_search *search,
			  struct findings *m)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	char path[PATH_MAX];

	m->pid = pid;
	m->copies_tree = walk_is_recursive_copy(pid);
	(void)proc_fds_open(&f, pid);
	while (proc_fds_next(&f) && !has_obstacle(m)) {
		_cleanup_free_ char *info = descriptor_info(&f);
		struct descriptor_locks locks;

		if (!info)
			continue;
		m->fd = f.number;
		if (!job_copy_is_saving(c) &&
		    descriptor_locks_get(&search->remote, pid, f.number, info, &locks)) {
			m->write_lock = lock_obstacle(c, search, pid, f.number, &locks);
			m->offers_lock = true;
			m->pledges_lock |= descriptor_locks_need_pledge(&locks);
		}
		m->locks_dir = locks_directory(c, pid, f.number, info);
		m->follows_name |= !job_copy_is_saving(c) && tail_follows_name(pid, info);
		m->has_events = job_copy_is_saving(c) && has_unread_events(pid, &f);
		m->dev_tty_open = is_our_tty(f.dir, f.name, pid, c->init);
		if (tasks_is_socket(f.dir, f.name)) {
			m->waiting = movable_waiting(pid, f.number);
			if (m->waiting == MOVABLE_DATAGRAM && c->spec->network)
				m->waiting = MOVABLE_NOTHING;
			m->fd_in_flight =
				strstr(info, "\nscm_fds: ") && !strstr(info, "\nscm_fds: 0\n");
			m->name_lookup = name_service_is_awaited(pid, f.number);
		}
		if (walk_is_open(f.dir, f.name, info, path))
			m->walked_dir = strdup(path);
	}
}

/* Until it executes its program, a vfork() child uses its parent's memory. */
static bool is_vfork_child(pid_t pid, pid_t parent, const pid_t *pids, int n)
{
	for (int i = 0; i < n; i++)
		if (pids[i] == parent)
			return tasks_is_memory_shared(pid, parent);
	return false;
}

/* Returns true if the job has a mount of mosix-mfs: always away from home, sometimes at home. */
static bool uses_mfs(const struct job_copy *c)
{
	for (size_t i = 0; i < c->container.mount_count; i++) {
		if (!strncmp(c->container.mounts[i].key, "mfs/", 4))
			return true;
	}
	return !job_copy_is_at_home(c);
}

/* Returns true if the job may be frozen for a move now; otherwise *ret says why not. */
static bool check_moment(const struct job_copy *c, const struct question *q, struct findings *ret)
{
	const bool frozen = q->search == SEARCH_FROZEN;
	_cleanup_free_ pid_t *pids = NULL;
	struct proc_stat st;
	pid_t vforked = 0;
	const int n = tasks_list(c->cgroup, &pids);
	struct lock_search search = {
		q, {.mfs_has_none = !uses_mfs(c)}, {.pids = pids, .pid_count = n}};

	*ret = (struct findings){.unknown = n < 0};
	for (int i = 0; i < n; i++) {
		if (proc_stat(pids[i], &st) < 0 || st.state == 'Z')
			continue;
		ret->pid = pids[i];
		ret->faults += st.faults;
		if (!vforked && is_vfork_child(pids[i], st.parent, pids, n))
			vforked = pids[i];
	}
	for (int i = 0; i < n && !has_obstacle(ret); i++)
		check_process(c, pids[i], &search, ret);
	open_twice_done(&search.twice);
	/* A busy shell is often in vfork(), which must not hide a reason that lasts. */
	if (vforked && !ret->write_lock && !ret->locks_dir && !is_walking(ret)) {
		ret->vfork = true;
		ret->pid = vforked;
	}
	if (has_obstacle(ret))
		return false;
	for (int i = 0; i < n && frozen && ret->begun != WALK_BEGUN; i++) {
		enum walk_begun begun = walk_begun(pids[i]);

		if (begun > ret->begun) {
			ret->begun = begun;
			ret->pid = pids[i];
		}
	}
	return ret->begun == WALK_NOT_BEGUN;
}

static void find_moment(const struct job_copy *c, const struct question *q, struct moment *ret)
{
	struct findings m;

	if (check_moment(c, q, &m))
		ret->kind = MOMENT_GOOD;
	else if (m.begun == WALK_PERHAPS_BEGUN)
		ret->kind = MOMENT_DOUBT;
	else if (m.begun == WALK_AT_FILE)
		ret->kind = MOMENT_FILE;
	else if (is_walking(&m))
		ret->kind = MOMENT_WALK;
	else
		ret->kind = m.vfork ? MOMENT_VFORK : MOMENT_BAD;
	if (ret->kind >= MOMENT_WALK)
		explain_moment(&m, &ret->why);
	ret->walks = is_walking(&m) || m.begun == WALK_BEGUN;
	ret->faults = m.faults;
	ret->follows_name = m.follows_name;
	ret->offers_lock = m.offers_lock;
	ret->pledges_lock = m.pledges_lock;
	free(m.walked_dir);
}

/* A checkpoint notes the numbers of a database, but a parked job may resume on any node. */
static int add_database(const struct job_copy *c, struct obstacles *ret)
{
	struct err e;
	int r;

	if ((job_copy_is_saving(c) && !c->parking) || ret->count == MOVABLE_REASONS_MAX ||
	    c->spec->renumber_files || !TEST_NUMBER("node/finds-databases", 1))
		return 0;
	r = databases_check(c->cgroup, &e);
	if (r != -EBUSY)
		return r;
	snprintf(ret->reasons[ret->count++], ERR_MAX, "%s", text_make_safe(e.text));
	return 0;
}

bool obstacles_has_lost_writes(const struct job_copy *c, struct err *ret)
{
	struct err e;

	if (!lost_writes_find(c->job, &e))
		return false;
	err_set(ret, 0, "The job has not learnt yet that %s.", e.text);
	return true;
}

/* Its relatives may open that pipe at any moment, and would not find it on another node. */
static bool must_meet_at_home(const struct job_copy *c)
{
	return c->spec->automatic && job_copy_is_at_home(c) && !job_copy_is_saving(c) &&
	       !job_copy_is_borrowed(c) && shared_files_has_named_pipe(c->cgroup);
}

static int find_lasting(const struct job_copy *c, const struct question *q, struct obstacles *ret)
{
	struct movable m = {0};
	const int r = job_copy_is_borrowed(c)
			      ? movable_check_grafted(&m, c->init, c->cgroup)
			      : movable_check(&m, c->init, c->cgroup, q->stdio, q->stdio_count);

	for (ret->count = 0; ret->count < m.count; ret->count++)
		snprintf(ret->reasons[ret->count], ERR_MAX, "%s", m.reasons[ret->count]);
	movable_done(&m);
	if (!ret->count && must_meet_at_home(c))
		snprintf(ret->reasons[ret->count++], ERR_MAX,
			 "It has a named pipe open, at which its relatives meet it at home.");
	return r < 0 ? r : add_database(c, ret);
}

/* Returns false, with the reason in @ret, if the job must not be parked. */
static bool can_park(const struct job_copy *c, struct obstacles *ret)
{
	struct err e;

	if (ret->listening.text[0])
		err_set(&e, 0, "%s, and its clients would not find it", ret->listening.text);
	else if (park_check(c, &e) == 0)
		return true;
	text_make_safe(e.text);
	snprintf(ret->reasons[0], ERR_MAX, "%s", e.text);
	ret->count = 1;
	return false;
}

static void find_moment_to_park(const struct job_copy *c, struct obstacles *ret)
{
	ret->signals = park_check_signals(c);
	if (ret->signals.is_pending) {
		ret->moment.kind = MOMENT_BAD;
		err_set(&ret->moment.why, 0, "it keeps getting signals; try again");
	}
}

static int find_obstacles(const struct job_copy *c, const void *question, void *answer)
{
	const struct file_user user = job_spec_user(c->spec);
	const struct question *q = question;
	struct obstacles *ret = answer;
	struct err loss;
	int r;

	if (q->search != SEARCH_FROZEN && obstacles_has_lost_writes(c, &loss)) {
		snprintf(ret->reasons[ret->count++], ERR_MAX, "%s", loss.text);
		return 0;
	}
	r = file_reader_become(&user);
	if (r < 0)
		return r;
	if (!c->spec->network)
		(void)listening_find(c->cgroup, &ret->listening);
	/* Each search looks, so that the programs are read before the job is frozen. */
	if (fortran_files_find(c->cgroup, &ret->fortran))
		text_make_safe(ret->fortran.text);
	if (job_copy_is_at_home(c) && !job_copy_is_saving(c) && !job_copy_is_borrowed(c) &&
	    shared_files_expects_at_pipe(c->cgroup, &ret->pipe))
		text_make_safe(ret->pipe.text);
	if (c->parking && q->search != SEARCH_TO_EXPLAIN && !can_park(c, ret))
		return 0;
	if (q->search == SEARCH_FROZEN && job_copy_is_saving(c) && job_spec_is_in_family(c->spec) &&
	    save_check_member(c, &ret->moment.why) < 0) {
		ret->moment.kind = MOMENT_BAD;
		return 0;
	}
	if (q->search == SEARCH_FROZEN) {
		find_moment(c, q, &ret->moment);
		if (c->parking)
			find_moment_to_park(c, ret);
		if (job_copy_is_borrowed(c) ? !borrowed_is_as_planned(c) : must_meet_at_home(c)) {
			ret->moment.kind = MOMENT_BAD;
			err_set(&ret->moment.why, 0, "the process is busy with its family");
		}
		return FAIL_POINT("inspect/frozen");
	}
	FAIL_POINT("inspect/running");
	if (q->search == SEARCH_BEFORE_MOVE)
		find_moment(c, q, &ret->moment);
	if (ret->moment.kind == MOMENT_WALK)
		return 0;
	r = find_lasting(c, q, ret);
	if (r < 0)
		return r;
	if (!job_copy_is_at_home(c) && polled_files_find(c->cgroup, &ret->stays_away))
		text_make_safe(ret->stays_away.text);
	if (q->search == SEARCH_TO_EXPLAIN && !ret->count)
		find_moment(c, q, &ret->moment);
	/* Processes come and go while the job runs, so only a repeated finding refuses a move. */
	return q->search != SEARCH_TO_EXPLAIN && ret->count ? find_lasting(c, q, ret) : 0;
}

/* ------------------------------------------------------------------ in the guest */

void obstacles_search(struct inspector *i, const struct stdio *stdio, enum obstacle_search search,
		      bool takes_locks, inspector_done_fn *done)
{
	static const struct inspection kind = {"mosix-inspect", find_obstacles,
					       sizeof(struct question), sizeof(struct obstacles)};
	struct question q = {.search = search, .takes_locks = takes_locks};

	q.stdio_count = stdio_inodes(stdio, q.stdio);
	inspector_ask(i, &kind, &q, search == SEARCH_FROZEN ? FROZEN_SECONDS : RUNNING_SECONDS,
		      done);
}

struct obstacles *obstacles_from(void *answer)
{
	struct obstacles *o = answer;

	if (!o || o->count > MOVABLE_REASONS_MAX)
		return NULL;
	o->moment.why.text[ERR_MAX - 1] = '\0';
	o->stays_away.text[ERR_MAX - 1] = '\0';
	o->fortran.text[ERR_MAX - 1] = '\0';
	o->pipe.text[ERR_MAX - 1] = '\0';
	o->listening.text[sizeof(o->listening.text) - 1] = '\0';
	for (size_t i = 0; i < o->count; i++)
		o->reasons[i][ERR_MAX - 1] = '\0';
	return o;
}
