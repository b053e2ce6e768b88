/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements leases.h. Each test takes a lease and releases it at once. */
#include "mfsfuse/server/changes/leases.h"

#include <fcntl.h>
#include <sched.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/array.h"
#include "mfsfuse/server/base/fds.h"

/*
 * Sets the lease's signal and owner; the kernel resets both when a lease is released. Only a signal
 * other than SIGIO carries the descriptor. Without an owner the signal goes to the thread that took
 * the lease, and is lost if that thread has exited.
 */
static bool lease_set_signal(int fd)
{
	return fcntl(fd, F_SETSIG, LEASE_SIGNAL) == 0 && fcntl(fd, F_SETOWN, getpid()) == 0;
}

bool lease_take_read(int fd)
{
	return lease_set_signal(fd) && fcntl(fd, F_SETLEASE, F_RDLCK) == 0;
}

/* The kernel refuses a read lease with EAGAIN while the file has a writer. */
bool lease_rules_out_writer(int fd)
{
	if (!lease_take_read(fd))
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
	alignas(16) char stack[16384];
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

bool lease_is_account_file(int fd)
{
	static const char *const files[] = {
		"/etc/group",  "/etc/gshadow", "/etc/passwd",
		"/etc/shadow", "/etc/subgid",  "/etc/subuid",
	};
	char path[16] = "";

	if (readlink(fd_path(fd).s, path, sizeof(path) - 1) < 0)
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		if (strcmp(path, files[i]) == 0)
			return true;
	}
	return false;
}
