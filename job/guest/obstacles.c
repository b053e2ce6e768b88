/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out what keeps the job from moving, for a move and for mosixctl explain: lasting obstacles
 * (ckpt/movable/movable.h) and short-lived ones (struct guest_moment).
 */
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "ckpt/movable/name_service.h"
#include "ckpt/process/tasks.h"
#include "ckpt/state/remote_locks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/proc.h"
#include "job/guest/guest.h"

#define FDINFO_MAX 65536

int guest_check_movable(struct guest *g, struct movable *ret)
{
	ino_t inodes[3];
	size_t n = stdio_inodes(&g->stdio, inodes);

	return movable_check(ret, g->init, g->cgroup, inodes, n);
}

void guest_moment_explain(const struct guest_moment *m, struct err *e)
{
	if (m->unknown)
		err_set(e, 0, "its processes cannot be listed");
	else if (m->vfork)
		err_set(e, 0,
			"one of its processes waits for a child that has not executed its "
			"program yet (vfork); try again in a moment");
	else if (m->write_lock)
		err_set(e, 0, "it holds a file locked for writing; try again when it does not");
	else if (m->waiting == MOVABLE_CONNECTION)
		err_set(e, 0,
			"it has not accepted a connection to one of its unix sockets yet; try "
			"again in a moment");
	else if (m->waiting == MOVABLE_DATAGRAM)
		err_set(e, 0,
			"it has unread datagrams on a UDP socket; try again in a moment, or start "
			"it with mosix-run --net");
	else if (m->inner_closing)
		err_set(e, 0,
			"it has closed a connection to itself whose data is not read yet; try "
			"again in a moment");
	else if (m->fd_in_flight)
		err_set(e, 0,
			"a descriptor waits in one of its unix sockets; try again when it has been "
			"received");
	else if (m->name_lookup)
		err_set(e, 0, "it waits for a reply from the name service; try again in a moment");
	else if (m->dev_tty_open)
		err_set(e, 0, "it has /dev/tty open; try again when that is closed");
	else if (m->dir_stat)
		err_set(e, 0, "it is about to read a directory; try again in a moment");
	else
		err_set(e, 0,
			"it is reading the directory %s, whose device differs on another "
			"node; try again in a moment",
			m->walked_dir);
}

/*
 * Returns a short-lived reason why the job cannot move, or NULL. Lasting reasons go into @movable.
 */
static const char *momentary_obstacle(struct guest *g, struct movable *movable, struct err *e)
{
	struct guest_moment moment = {0};
	const char *why = NULL;

	if (g->state != MOSIX__GUEST_STATE__GUEST_RUNNING || !g->init)
		return "the job is not running here at the moment";
	if (guest_check_movable(g, movable) < 0)
		return "its processes cannot be inspected";
	if (!movable->count && !guest_check_moment(g, &moment) && !moment.vfork) {
		guest_moment_explain(&moment, e);
		why = e->text;
	}
	free(moment.walked_dir);
	return why;
}

void guest_check_request(struct guest *g, const Mosix__GuestCheckRequest *m)
{
	Mosix__GuestCheckResult a = MOSIX__GUEST_CHECK_RESULT__INIT;
	struct movable movable = {0};
	struct err e;
	char *busy = (char *)momentary_obstacle(g, &movable, &e);

	a.has_req = a.has_job = a.has_gen = a.has_movable = true;
	a.req = m->req;
	a.job = g->job;
	a.gen = g->gen;
	a.reasons = busy ? &busy : movable.reasons;
	a.n_reasons = busy ? 1 : movable.count;
	a.movable = !a.n_reasons;
	guest_send(g, MOSIX__MSG_TYPE__MSG_GUEST_CHECK_RESULT, &a.base);
	movable_done(&movable);
}

/*
 * Scans fdinfo, which has a line like "lock:\t1: POSIX ADVISORY WRITE 359 00:13:11691 0 EOF" for
 * each lock.
 */
static bool has_write_lock(const char *info)
{
	char mode[16];

	for (const char *p = info; (p = strstr(p, "\nlock:")); p++)
		if (sscanf(p, "\nlock: %*u: %*s %*s %15s", mode) == 1 && !strcmp(mode, "WRITE"))
			return true;
	return false;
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

static bool has_obstacle(const struct guest_moment *m)
{
	return m->unknown || m->vfork || m->walked_dir || m->write_lock || m->dev_tty_open ||
	       m->waiting || m->fd_in_flight || m->name_lookup;
}

/*
 * Checks the descriptors of one process. Takes locks from fdinfo, because reading /proc/locks
 * stalls all locking in the system for some milliseconds.
 */
static void check_descriptors(const struct guest *g, pid_t pid, struct remote_locks *remote,
			      struct guest_moment *m)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	char path[PATH_MAX], where[64];

	(void)proc_fds_open(&f, pid);
	while (proc_fds_next(&f) && !has_obstacle(m)) {
		_cleanup_free_ char *info = NULL;

		snprintf(where, sizeof(where), "../fdinfo/%d", f.number);
		if (file_read_at(f.dir, where, FDINFO_MAX, &info, NULL) < 0)
			continue;
		m->write_lock =
			!g->save.uses_engine &&
			(has_write_lock(info) || remote_locks_has_writer(remote, pid, f.number));
		m->dev_tty_open = is_our_tty(f.dir, f.name, pid, g->init);
		if (tasks_is_socket(f.dir, f.name)) {
			m->waiting = movable_waiting(pid, f.number);
			if (m->waiting == MOVABLE_DATAGRAM && g->network.spec)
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
static bool uses_mfs(const struct guest *g)
{
	for (size_t i = 0; i < g->container.mount_count; i++) {
		if (!strncmp(g->container.mounts[i].key, "mfs/", 4))
			return true;
	}
	return strcmp(g->tree, "/") != 0;
}

bool guest_check_moment(struct guest *g, struct guest_moment *ret)
{
	struct remote_locks remote = {.mfs_has_none = !uses_mfs(g)};
	_cleanup_free_ pid_t *pids = NULL;
	struct proc_stat st;
	int n = tasks_list(g->cgroup, &pids);

	*ret = (struct guest_moment){.unknown = n < 0};
	for (int i = 0; i < n && !ret->vfork; i++) {
		if (proc_stat(pids[i], &st) < 0 || st.state == 'Z')
			continue;
		ret->faults += st.faults;
		ret->vfork = is_vfork_child(pids[i], st.parent, pids, n);
	}
	for (int i = 0; i < n && !has_obstacle(ret); i++)
		check_descriptors(g, pids[i], &remote, ret);
	if (has_obstacle(ret))
		return false;
	for (int i = 0; i < n && g->frozen && !ret->dir_stat; i++) {
		enum walk_begun begun = walk_begun(pids[i]);

		ret->dir_stat = begun == WALK_BEGUN;
		ret->dir_stat_unknown =
			!ret->dir_stat && (ret->dir_stat_unknown || begun == WALK_PERHAPS_BEGUN);
	}
	return !ret->dir_stat && !ret->dir_stat_unknown;
}
