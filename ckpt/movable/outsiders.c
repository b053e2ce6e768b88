/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the kernel's count of a user's sent descriptors, and searches sockets; see outsiders.h. */
#include "ckpt/movable/outsiders.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/rights/file_user.h"
#include "common/system/child.h"
#include "common/system/sock_diag.h"

#define PROBE_MS 1000

static bool is_of_user(pid_t pid, uid_t uid)
{
	struct stat st;

	return uid == OUTSIDERS_OF_ANY_USER ||
	       (stat(proc_path(pid, ".").s, &st) == 0 && st.st_uid == uid);
}

struct snapshot *outsiders_snapshot(const struct snapshot *inside, uid_t uid)
{
	_cleanup_dir_ DIR *proc = opendir("/proc");
	_cleanup_free_ pid_t *pids = NULL;
	size_t count = 0, capacity = 0;
	const struct dirent *entry;
	struct snapshot *s;

	while (proc && (entry = readdir(proc))) {
		const pid_t pid = (pid_t)number_after(entry->d_name, "", 10);

		if (pid > 0 && !snapshot_has_process(inside, pid) && is_of_user(pid, uid) &&
		    ARRAY_APPEND(pids, capacity, count, pid) < 0)
			return NULL;
	}
	s = proc ? snapshot_take_of(pids, count) : NULL;
	snapshot_show_hidden(s);
	return s;
}

/* ------------------------------------------------------------------ the user's count */

/*
 * Runs in a child. The kernel refuses to send a descriptor if more than RLIMIT_NOFILE of the same
 * real user wait already, unless the sender has capabilities: see ETOOMANYREFS in unix(7).
 */
static int send_without_room(void *uid)
{
	struct capabilities none = {0};
	int ends[2];
	ssize_t r;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0 ||
	    syscall(SYS_setresuid, *(const uid_t *)uid, -1, -1) < 0 ||
	    capabilities_call(SYS_capset, &none) < 0 ||
	    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0}) < 0)
		return -errno;
	r = unix_send_fd(ends[0], "", 1, ends[0], 0);
	close(ends[1]); /* at once, because other such children count our descriptor */
	return r < 0 ? (int)r : 0;
}

bool outsiders_is_user_sending(uid_t uid)
{
	return child_call("mosix-count", send_without_room, &uid, PROBE_MS) < 0;
}

/* ------------------------------------------------------------------ the sockets */

/* Returns 0 for other files. */
static uint32_t socket_inode(struct holding *h)
{
	return holding_is(h, "socket:[") ? (uint32_t)number_after(holding_name(h), "[", 10) : 0;
}

/* The count of a listener covers the connections that it has not accepted yet. */
static bool has_waiting_descriptor(struct holding *h)
{
	const char *info = socket_inode(h) ? holding_info(h) : NULL;

	return info && number_after(info, "\nscm_fds:", 10);
}

/*
 * True if only outsiders can have sent through the socket @inode. Those in another PID namespace
 * may be relatives, from which it was inherited.
 */
static bool is_foreign(uint32_t inode, const struct snapshot *inside, struct snapshot *all)
{
	const ino_t own_namespace = tasks_namespace(getpid(), "pid");
	bool is_held = false;

	for (struct holding *h = NULL; snapshot_next(all, HOLDS_DESCRIPTOR, &h);) {
		if (socket_inode(h) != inode)
			continue;
		if (snapshot_has_process(inside, h->pid) ||
		    tasks_namespace(h->pid, "pid") != own_namespace)
			return false;
		is_held = true;
	}
	return is_held;
}

bool outsiders_is_awaiting(const struct snapshot *inside)
{
	_cleanup_snapshot_ struct snapshot *s = outsiders_snapshot(NULL, OUTSIDERS_OF_ANY_USER);

	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);) {
		uint32_t peer;

		if (!has_waiting_descriptor(h) || snapshot_has_process(inside, h->pid))
			continue;
		/* Without a peer, anybody may have sent it. */
		peer = sock_diag_unix_peer(socket_inode(h));
		if (!peer || !is_foreign(peer, inside, s))
			return true;
	}
	return snapshot_error(s) < 0;
}
