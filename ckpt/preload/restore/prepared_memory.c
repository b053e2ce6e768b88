/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: where criu would create an empty memfd or System V
 * segment, it gets the one that the worker has filled (prepared_memory.h). criu then sets its size,
 * owner and seals, and adds the pages that are in the images, as it would for its own. The
 * job's user namespace gets its owner here too (common/rights/namespace_owner.h).
 */
#include "ckpt/preload/restore/prepared_memory.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdarg.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/nsfs.h>
#include <linux/sched.h>

#include "ckpt/preload/briefed.h"
#include "ckpt/preload/restore/inherited_areas.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/rights/namespace_owner.h"

#define PREPARED_FLAGS ((uint64_t)(CLONE_NEWUSER | CLONE_NEWIPC))

static bool in_prepared_namespace;
static long (*plain_syscall)(long number, ...);

int memfd_create(const char *name, unsigned int flags)
{
	_cleanup_fd_ int sk = -1, fd = -1;
	char byte;

	/* criu probes the kernel without a name. */
	if (name && strncmp(name, PREPARED_MEMFD, strlen(PREPARED_MEMFD)) == 0)
		sk = unix_connect(name);
	/* The job may have chosen such a name. The worker notices if an offer is left over. */
	if (sk < 0)
		return (int)syscall(SYS_memfd_create, name, flags);
	if (unix_receive_fd(sk, &byte, 1, &fd, 0) < 0 ||
	    fd_set_cloexec(fd, flags & MFD_CLOEXEC) < 0)
		return -1;
	if (!(flags & MFD_ALLOW_SEALING) && fcntl(fd, F_ADD_SEALS, F_SEAL_SEAL) < 0)
		return -1;
	return steal_fd(&fd);
}

/* criu has just told the kernel which ID the segment must get. */
int shmget(key_t key, size_t size, int flags)
{
	struct shmid_ds ds;
	uint64_t id;

	if (!in_prepared_namespace || file_read_number(AT_FDCWD, NEXT_SEGMENT_ID, 10, &id) < 0 ||
	    shmctl((int)id, IPC_STAT, &ds) < 0)
		return (int)syscall(SYS_shmget, key, size, flags);
	errno = EEXIST;
	if (ds.shm_perm.__key != key || ds.shm_segsz != size)
		return -1;
	/* Only a new segment makes the kernel forget that ID. */
	(void)shmctl((int)syscall(SYS_shmget, IPC_PRIVATE, 1L, 0600), IPC_RMID, NULL);
	ds.shm_perm.mode = (mode_t)flags & 0777;
	return shmctl((int)id, IPC_SET, &ds) < 0 ? -1 : (int)id;
}

/* Enters @ns and its owner, and clones there. Returns as clone3 does, but a negative errno. */
static long enter_and_clone(int ns, struct clone_args *args, size_t size)
{
	_cleanup_fd_ int owner = ioctl(ns, NS_GET_USERNS);
	long pid = -1;

	args->flags &= ~PREPARED_FLAGS;
	in_prepared_namespace = true;
	if (owner >= 0 && setns(owner, CLONE_NEWUSER) == 0 && setns(ns, CLONE_NEWIPC) == 0)
		pid = plain_syscall(SYS_clone3, args, size);
	return pid < 0 ? -errno : pid;
}

/*
 * criu itself could never leave the user namespace again, so a sibling enters it. Through
 * CLONE_PARENT the job's first process still becomes a child of the worker.
 */
static long clone_in_namespace(int ns, struct clone_args *args, size_t size)
{
	int result[2];
	long pid;

	if (pipe2(result, O_CLOEXEC) < 0)
		return -1;
	if (plain_syscall(SYS_clone, (long)CLONE_PARENT, 0L, 0L, 0L, 0L) == 0) {
		pid = enter_and_clone(ns, args, size);
		if (pid)
			_exit(fd_write_full(result[1], &pid, sizeof(pid)) < 0);
		close(result[1]);
	} else {
		close(result[1]);
		if (fd_read_full(result[0], &pid, sizeof(pid)) < 0)
			pid = -EAGAIN;
	}
	close(result[0]);
	if (pid >= 0)
		return pid;
	errno = (int)-pid;
	return -1;
}

/* The child becomes root when criu has mapped its users. */
static long clone_as_owner(struct clone_args *args, size_t size)
{
	const struct briefing_file *b = briefed_file();
	struct former_self root;
	long pid;

	if (!b || !b->ready || !args || !(args->flags & CLONE_NEWUSER))
		return plain_syscall(SYS_clone3, args, size);
	if (namespace_owner_enter(&(struct namespace_owner){b->uid, b->max_processes}, &root) < 0)
		return -1;
	pid = plain_syscall(SYS_clone3, args, size);
	if (pid)
		namespace_owner_leave(&root);
	return pid;
}

static long clone_process(struct clone_args *args, size_t size)
{
	const uint64_t of_first = PREPARED_FLAGS | CLONE_PARENT;
	_cleanup_fd_ int ns = -1;

	if (args && (args->flags & of_first) == of_first)
		ns = (int)plain_syscall(SYS_open, PREPARED_NAMESPACE, O_RDONLY | O_CLOEXEC);
	if (ns < 0)
		return clone_as_owner(args, size);
	return clone_in_namespace(ns, args, size);
}

/* criu chooses a PID only for the processes of the job, and for its helpers among them. */
static long clone_with_memory(struct clone_args *args, size_t size)
{
	pid_t pid;
	long r;

	if (!args || args->set_tid_size != 1)
		return clone_process(args, size);
	pid = *(const pid_t *)(uintptr_t)args->set_tid;
	inherited_areas_before_fork(pid);
	r = clone_process(args, size);
	inherited_areas_after_fork(pid, r);
	return r;
}

/* The C library has no function for clone3. */
long syscall(long number, ...)
{
	void *a[6];
	va_list ap;

	va_start(ap, number);
	for (size_t i = 0; i < 6; i++)
		a[i] = va_arg(ap, void *);
	va_end(ap);
	if (!plain_syscall)
		*(void **)&plain_syscall = dlsym(RTLD_NEXT, "syscall");
	if (number == SYS_clone3)
		return clone_with_memory(a[0], (size_t)a[1]);
	return plain_syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
