/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes kernel leases on delegated files. The kernel blocks a process that opens such a file for
 * writing, or truncates it, until the server releases the lease. That applies to local processes
 * and the server's own threads alike. Other changes do not break a lease; local_changes.c watches
 * for those.
 *
 * A writer that opens with O_NONBLOCK, as truncate(1) does, would get EAGAIN from the lease. So a
 * gate (gate.h) stops it before it reaches the lease, until the lease is gone.
 */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/fanotify.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/array.h"
#include "mfsfuse/server/base/signals.h"
#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/server/delegation/object.h"

/*
 * Sets the lease's signal and owner; the kernel resets both when a lease is released. Only a signal
 * other than SIGIO carries the descriptor. Without an owner the signal goes to the thread that took
 * the lease, and is lost if that thread has exited.
 */
static bool lease_set_signal(int fd)
{
	return fcntl(fd, F_SETSIG, LEASE_SIGNAL) == 0 && fcntl(fd, F_SETOWN, getpid()) == 0;
}

/* The kernel refuses a read lease with EAGAIN while the file has a writer. */
bool lease_rules_out_writer(int fd)
{
	if (!lease_set_signal(fd) || fcntl(fd, F_SETLEASE, F_RDLCK) < 0)
		return false;
	fcntl(fd, F_SETLEASE, F_UNLCK);
	return true;
}

bool lease_has_writer(int fd)
{
	return !lease_rules_out_writer(fd) && errno == EAGAIN;
}

bool lease_is_alone(int fd)
{
	if (!lease_set_signal(fd) || fcntl(fd, F_SETLEASE, F_WRLCK) < 0)
		return false;
	fcntl(fd, F_SETLEASE, F_UNLCK);
	return true;
}

__attribute__((no_sanitize("address", "thread"))) static int take_write_lease(void *fd)
{
	return syscall(SYS_fcntl, *(const int *)fd, F_SETLEASE, F_WRLCK) < 0;
}

/*
 * A lease makes its taker the owner of the description, and whoever shares that can have any signal
 * sent to the owner. So a child takes the lease, and any signal only makes the answer false.
 * The child shares our memory: during a fork(), newcomers would gather at the gate and count.
 */
bool lease_is_alone_shared(int fd)
{
	_Alignas(16) char stack[16384];
	sigset_t all, before;
	int status = -1;
	pid_t pid;

	/* The C library would leave out two signals of its own. */
	memset(&all, 0xff, sizeof(all));
	syscall(SYS_rt_sigprocmask, SIG_SETMASK, &all, &before, sizeof(uint64_t));
	pid = clone(take_write_lease, stack + sizeof(stack), CLONE_VM | CLONE_FILES, &fd);
	/* Signals stay blocked: the child shares our errno too, and could hide an EINTR. */
	while (pid > 0 && waitpid(pid, &status, __WALL | WUNTRACED) > 0 && WIFSTOPPED(status))
		kill(pid, SIGKILL);
	syscall(SYS_rt_sigprocmask, SIG_SETMASK, &before, NULL, sizeof(uint64_t));
	fcntl(fd, F_SETLEASE, F_UNLCK);
	return status == 0;
}

static bool is_writer_at_gate(const struct gate_event *event)
{
	return lease_has_writer(event->fd);
}

/*
 * Breaks the lease by a blocking open for writing. No new lease can follow, because the kernel
 * already counts the local writer.
 */
static bool break_lease(const struct gate_event *event)
{
	char path[48];
	int writer;

	snprintf(path, sizeof(path), "task/%d/fd/%d", (int)gettid(), event->fd);
	writer = openat(server.proc, path, O_WRONLY | O_APPEND | O_CLOEXEC);
	if (writer >= 0)
		close(writer);
	return true;
}

static struct gate gate = {.needs_decision = is_writer_at_gate, .decide = break_lease, .fan = -1};

void lease_start(void)
{
	gate_start(&gate);
}

/* A gate stops readers too, and the machine must keep working while this server is stopped. */
bool lease_is_system_file(int fd)
{
	static const char *const folders[] = {
		"/bin/", "/etc/",  "/lib/", "/lib64/",   "/nix/",
		"/opt/", "/sbin/", "/usr/", "/var/lib/",
	};
	char path[16] = "";
	struct stat st;

	if (fstat(fd, &st) == 0 && st.st_uid != 0)
		return false;
	/* The kernel reports "/" for a file whose path it does not know. */
	if (readlink(fd_path(fd).s, path, sizeof(path) - 1) <= 1)
		return true;
	for (size_t i = 0; i < ARRAY_SIZE(folders); i++) {
		if (strncmp(path, folders[i], strlen(folders[i])) == 0)
			return true;
	}
	return false;
}

bool lease_take(struct object *o, int fd)
{
	if (!lease_is_system_file(fd))
		fanotify_mark(gate.fan, FAN_MARK_ADD, FAN_OPEN_PERM, o->fd, NULL);
	o->leased = lease_set_signal(o->fd) && fcntl(o->fd, F_SETLEASE, F_RDLCK) == 0;
	if (!o->leased)
		lease_drop(o);
	return o->leased;
}

void lease_drop(struct object *o)
{
	fcntl(o->fd, F_SETLEASE, F_UNLCK);
	fanotify_mark(gate.fan, FAN_MARK_REMOVE, FAN_OPEN_PERM, o->fd, NULL);
	o->leased = false;
}

void lease_broken(int fd)
{
	struct object *o = NULL, *next;

	if (fd >= 0) {
		HASH_FIND(by_fd, deleg.by_fd, &fd, sizeof(fd), o);
		if (o && o->leased)
			object_recall(o, NULL);
		return;
	}
	HASH_ITER (by_fd, deleg.by_fd, o, next) {
		if (o->leased && fcntl(o->fd, F_GETLEASE) != F_RDLCK)
			object_recall(o, NULL);
	}
}
