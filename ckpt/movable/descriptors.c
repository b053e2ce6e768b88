/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Judges descriptors by their fdinfo, or through a copy; see descriptors.h. */
#include "ckpt/movable/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>
#include <sys/un.h>
#include <unistd.h>
#include <linux/major.h>

#include "ckpt/files/polled_files.h"
#include "ckpt/movable/locks.h"
#include "ckpt/movable/stand_ins.h"
#include "ckpt/movable/tree_walks.h"
#include "ckpt/process/far_semaphore.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "ckpt/sockets/log_sockets.h"
#include "ckpt/sockets/name_service.h"
#include "ckpt/sockets/unread_input.h"
#include "ckpt/state/own_terminals.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/number.h"

static bool is_device(const struct statx *st, dev_t device)
{
	return S_ISCHR(st->stx_mode) && makedev(st->stx_rdev_major, st->stx_rdev_minor) == device;
}

/* ------------------------------------------------------------------ moves and checkpoints */

static void check_socket(struct look *l, struct holding *h, const char *info)
{
	_cleanup_fd_ int fd = tasks_copy_fd(h->pid, h->number);
	const int domain = socket_get_int(fd, SOL_SOCKET, SO_DOMAIN);
	const bool is_internet = domain == AF_INET || domain == AF_INET6;
	const bool has_input = fd >= 0 && fd_poll(fd, POLLIN, 0) & POLLIN;

	/* criu saves such a connection, but may fail to restore it. It would lose a datagram. */
	if (has_input && domain == AF_UNIX && socket_get_int(fd, SOL_SOCKET, SO_ACCEPTCONN) == 1)
		look_report(l, RESOURCE_WAITING_CONNECTION, h, NULL);
	if (has_input && is_internet && !l->job->has_network &&
	    socket_get_int(fd, SOL_SOCKET, SO_TYPE) == SOCK_DGRAM)
		look_report(l, RESOURCE_WAITING_DATAGRAM, h, NULL);
	/* criu would reopen its file by name, unchecked. */
	if (strstr(info, "\nscm_fds: ") && !strstr(info, "\nscm_fds: 0\n"))
		look_report(l, RESOURCE_FD_IN_FLIGHT, h, NULL);
	if (look_wants(l, RESOURCE_NAME_LOOKUP) && name_service_is_awaited(h->pid, h->number))
		look_report(l, RESOURCE_NAME_LOOKUP, h, NULL);
	if (is_internet && !l->job->has_network && name_service_is_query(fd))
		look_report(l, RESOURCE_QUERY_SOCKET, h, NULL);
	else if (is_internet && !l->job->has_network && name_service_is_asked(fd))
		look_report(l, RESOURCE_NAME_SERVER, h, NULL);
	/* sockets.c finds the connections of a job that shares its node's network. */
	if (is_internet && l->job->has_network)
		look_report(l, RESOURCE_NETWORK_SOCKET, h, NULL);
}

static bool has_unread_events(const struct holding *h)
{
	_cleanup_fd_ int fd = tasks_copy_fd(h->pid, h->number);

	return fd >= 0 && fd_poll(fd, POLLIN, 0);
}

/* criu resolves /dev/tty only among the terminals that it saves, and the job's own is external. */
static void check_file(struct look *l, struct holding *h, const char *info)
{
	enum terminal_load load;
	struct err directory;
	struct statx st;

	if (!holding_stat_now(h, &st))
		return;
	if (is_device(&st, makedev(TTYAUX_MAJOR, 0)) && getsid(h->pid) == l->job->init)
		look_report(l, RESOURCE_OWN_TERMINAL, h, NULL);
	load = S_ISCHR(st.stx_mode) ? own_terminal_load(l->snapshot, &l->terminals, h)
				    : TERMINAL_EMPTY;
	if (load == TERMINAL_UNREAD)
		look_report(l, RESOURCE_UNREAD_TERMINAL, h, NULL);
	if (load == TERMINAL_TOO_FULL)
		look_report(l, RESOURCE_FULL_TERMINAL, h, NULL);
	if (load == TERMINAL_UNOPENED)
		look_report(l, RESOURCE_UNOPENED_TERMINAL, h, NULL);
	if (load == TERMINAL_STOPPED)
		look_report(l, RESOURCE_STOPPED_TERMINAL, h, NULL);
	if (!S_ISDIR(st.stx_mode) || !walk_is_open(h, info, &directory))
		return;
	if (look_wants(l, RESOURCE_OPEN_WALK)) {
		l->result->is_walking = true;
		look_report(l, RESOURCE_OPEN_WALK, h, directory.text);
	} else if (walk_is_within_listing(h, info)) {
		look_report(l, RESOURCE_OPEN_LISTING, h, directory.text);
	}
}

bool descriptors_is_watching(struct holding *h)
{
	const char *info = holding_is(h, "anon_inode:inotify") ? holding_info(h) : nullptr;

	return info && strstr(info, "\ninotify wd:");
}

static void check_watcher(struct look *l, struct holding *h)
{
	struct holding *polled;

	if (look_wants(l, RESOURCE_WATCH) && descriptors_is_watching(h))
		look_report(l, RESOURCE_WATCH, h, NULL);
	if (look_wants(l, RESOURCE_POLLED_FILE) && !l->job->is_at_home &&
	    holding_is(h, "anon_inode:[eventpoll]") && (polled = polled_files_find(h)))
		look_report(l, RESOURCE_POLLED_FILE, polled, NULL);
}

/* ------------------------------------------------------------------ parking */

struct access_check {
	int fd, mode;
};

static int check_access(void *arg)
{
	const struct access_check *a = arg;

	return faccessat(a->fd, "", a->mode, AT_EACCESS | AT_EMPTY_PATH) < 0 ? -errno : 0;
}

/* The resume opens the job's files with its user's rights. */
static bool can_reopen(const struct holding *h, const char *info)
{
	static const int modes[O_ACCMODE + 1] = {R_OK, W_OK, R_OK | W_OK};
	const uint64_t flags = number_after(info, "flags:", 8);
	_cleanup_fd_ int fd = open(holding_link(h).s, O_PATH | O_CLOEXEC);
	struct access_check a = {fd, modes[flags & O_ACCMODE]};
	struct stat st;

	if (flags & O_PATH || fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode) || !st.st_nlink)
		return true;
	return file_reader_as_user(check_access, &a) != -EACCES;
}

/* ------------------------------------------------------------------ splits */

/* True for a socket that leads nowhere, or is one of a pair. The move finds an end outside. */
static bool is_socket_of_its_own(const struct holding *h)
{
	_cleanup_fd_ int fd = tasks_copy_fd(h->pid, h->number);
	struct sockaddr_un name = {0};
	socklen_t own = sizeof(name), peer = sizeof(name);

	if (getsockname(fd, (struct sockaddr *)&name, &own) < 0)
		return false;
	if (name.sun_family != AF_UNIX)
		return connection_has_ended(fd);
	if (name_service_is_connection(fd) || log_socket_is(fd))
		return true;
	return own == sizeof(sa_family_t) &&
	       socket_get_int(fd, SOL_SOCKET, SO_TYPE) == SOCK_STREAM &&
	       (getpeername(fd, (struct sockaddr *)&name, &peer) < 0 || peer == own);
}

/* A just-in-time compiler may write its code through this file, which follows the process. */
static bool is_own_memory(const struct holding *h, const char *name)
{
	pid_t inner;

	return process_inner_pid(h->process, &inner) >= 0 &&
	       !strcmp(name, proc_path(inner, "mem").s);
}

static enum resource find_tie(const struct look *l, struct holding *h, const char *info)
{
	const uint64_t flags = number_after(info, "\nflags:", 8);
	const char *name = holding_name(h);
	struct statx st;

	if (!name || !holding_stat(h, &st) || stand_in_is_relayed_file(h))
		return RESOURCE_NONE;
	if (path_is_within(name, "/proc") || (*name != '/' && strstr(name, "pidfd")))
		return is_own_memory(h, name) ? RESOURCE_NONE : RESOURCE_PROCESS_FILE;
	if (flags & O_DIRECT || (flags & O_ASYNC && !S_ISREG(st.stx_mode)))
		return RESOURCE_SPECIAL_IO;
	if (holding_is(h, "anon_inode:") || S_ISREG(st.stx_mode) || S_ISDIR(st.stx_mode))
		return RESOURCE_NONE;
	if (S_ISSOCK(st.stx_mode))
		return is_socket_of_its_own(h) ? RESOURCE_NONE : RESOURCE_ANY_SOCKET;
	/* A stream has one direction, so a pipe that is open for both counts as a named one. */
	if (S_ISFIFO(st.stx_mode))
		return *name == '/' || (flags & O_ACCMODE) == O_RDWR ? RESOURCE_NAMED_PIPE
								     : RESOURCE_NONE;
	if (is_device(&st, l->job->terminal) ||
	    (S_ISCHR(st.stx_mode) && st.stx_rdev_major == MEM_MAJOR))
		return RESOURCE_NONE;
	return RESOURCE_ANY_DEVICE;
}

enum sharing descriptors_sharing(struct holding *mapping)
{
	const struct proc_mapping *m = mapping->mapping;
	const char *name = m->shared ? holding_name(mapping) : NULL;

	if (!name)
		return m->shared ? SHARES_MEMORY : SHARES_NOTHING;
	/* mprotect() can make a mapping writable if its file was opened for writing. */
	if (!m->writable && holding_access(mapping) == R_OK)
		return name[proc_name_length(name)] || tasks_is_kernel_file(name)
			       ? SHARES_MEMORY
			       : SHARES_READ_FILE;
	if (stand_in_is_own_semaphore(mapping))
		return SHARES_SEMAPHORE;
	return holding_is(mapping, FAR_FILE_PREFIX) && m->end - m->start == FAR_PAGE_BYTES
		       ? SHARES_SEMAPHORE
		       : SHARES_MEMORY;
}

/* ------------------------------------------------------------------ all purposes */

static void check_state(struct look *l, struct remote_locks *remote, struct holding *h)
{
	const char *info = holding_info(h);

	if (!info)
		return;
	locks_check(l, remote, h, info);
	if (look_wants(l, RESOURCE_CLOSED_FILE) && h->pid != l->job->init && !can_reopen(h, info))
		look_report(l, RESOURCE_CLOSED_FILE, h, NULL);
	if (look_wants_any(l, RESOURCE_WAITING_CONNECTION, RESOURCE_NETWORK_SOCKET) &&
	    holding_is(h, "socket:["))
		check_socket(l, h, info);
	if (look_wants(l, RESOURCE_UNREAD_EVENTS) && holding_is(h, "anon_inode:inotify") &&
	    has_unread_events(h))
		look_report(l, RESOURCE_UNREAD_EVENTS, h, NULL);
	if (look_wants_any(l, RESOURCE_OWN_TERMINAL, RESOURCE_OPEN_LISTING))
		check_file(l, h, info);
	if (look_wants_any(l, RESOURCE_ANY_SOCKET, RESOURCE_SPECIAL_IO))
		look_report(l, find_tie(l, h, info), h, NULL);
}

void descriptors_check(struct look *l, struct remote_locks *remote, struct job_process *p)
{
	const bool wants_state = look_wants_any(l, RESOURCE_WRITE_LOCK, RESOURCE_SPECIAL_IO);
	struct holding *h;

	for (h = NULL; !look_is_done(l) && process_next(p, HOLDS_DESCRIPTOR, &h);) {
		if (wants_state)
			check_state(l, remote, h);
		check_watcher(l, h);
	}
	if (!look_wants(l, RESOURCE_SHARED_MEMORY))
		return;
	for (h = NULL; !look_is_done(l) && process_next(p, HOLDS_MAPPING, &h);)
		if (descriptors_sharing(h) == SHARES_MEMORY)
			look_report(l, RESOURCE_SHARED_MEMORY, h, NULL);
}
