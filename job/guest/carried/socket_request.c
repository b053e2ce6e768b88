/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a held call's socket, memory and directory; see socket_request.h. */
#include "job/guest/carried/socket_request.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/syscall.h>

#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/interface.h"
#include "common/number.h"
#include "job/carried/private_net.h"
#include "job/watcher/likeness.h"

static uint64_t read_status(pid_t tid, const char *label, int base)
{
	_cleanup_free_ char *status = NULL;

	return proc_read(tid, "status", &status) < 0 ? 0 : number_after(status, label, base);
}

int socket_request_copy_fd(const struct held_call *call)
{
	return tasks_copy_thread_fd(call->tid, (int)call->args[0]);
}

bool socket_request_begin(struct socket_request *ret, const struct held_call *call)
{
	_cleanup_fd_ int fd = socket_request_copy_fd(call);

	ret->is_stand_in = fd >= 0 && netns_is_other(fd);
	return fd >= 0 && socket_facts_read(fd, &ret->call.socket);
}

bool socket_request_is_sole(const struct job_copy *c, const struct held_call *call,
			    bool *ret_closes_on_exec)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take(c->cgroup);
	const struct held_fd_name name = held_call_fd_name(call, call->args[0]);
	unsigned int references = 0;
	char watched[32];

	snprintf(watched, sizeof(watched), " ino:%x ", (uint32_t)number_after(name.s, "[", 10));
	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);) {
		const bool is_same = holding_is(h, name.s);
		const char *info =
			is_same || holding_is(h, "anon_inode:[eventpoll]") ? holding_info(h) : NULL;

		references += info && (is_same || strstr(info, watched));
		if (info && is_same)
			*ret_closes_on_exec = number_after(info, "\nflags:", 8) & O_CLOEXEC;
	}
	return references == 1 && snapshot_error(s) == 0;
}

void socket_request_complete(struct socket_request *r, const struct job_copy *c,
			     const struct held_call *call, const void *address, size_t len)
{
	struct lane_call *to = &r->call;
	char name[32] = "";
	const char *path;

	if (readlink(proc_path(call->tid, "fd/%d", (int)call->args[0]).s, name, sizeof(name) - 1) <
		    0 ||
	    !likeness_has_same_rights(call->tid, c->init, c->spec->uid) ||
	    (call->number != SYS_listen && !socket_request_is_sole(c, call, &r->closes_on_exec)))
		return;
	to->address.len = (uint32_t)MIN(len, sizeof(to->address.local));
	memcpy(to->address.text, address, to->address.len);
	to->umask = (uint32_t)read_status(call->tid, "\nUmask:", 8);
	path = socket_name_path(&to->address);
	if (!path || *path == '/' ||
	    readlink(proc_path(call->tid, "cwd").s, to->directory, sizeof(to->directory) - 2) > 0)
		r->inode = (uint32_t)number_after(name, "[", 10);
}

bool socket_request_has_extras(const struct held_call *call)
{
	const bool is_many = call->number == SYS_sendmmsg;
	const size_t count = is_many ? MIN((uint32_t)call->args[2], IOV_MAX) : 1;
	struct msghdr m;

	for (size_t i = 0; i < count; i++)
		if (held_call_read(call, call->args[1] + i * sizeof(struct mmsghdr), &m,
				   sizeof(m)) &&
		    m.msg_controllen)
			return true;
	return call->args[2 + is_many] & MSG_OOB;
}

bool socket_request_tell_peer(const struct job_copy *c, const struct held_call *call,
			      const struct ucred *peer)
{
	_cleanup_fd_ int memory = held_call_open_memory(call, tasks_namespace(c->init, "pid"));
	int len = -1;

	if (memory < 0 || !held_call_read(call, call->args[4], &len, sizeof(len)) || len < 0)
		return false;
	len = MIN(len, (int)sizeof(*peer));
	return fd_pwrite_full(memory, peer, (size_t)len, call->args[3]) == 0 &&
	       fd_pwrite_full(memory, &len, sizeof(len), call->args[4]) == 0;
}
