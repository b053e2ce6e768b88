/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a thread's system call and its memory; see held_call.h. */
#include "common/system/held_call.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

/* Parses "257 0xffffff9c 0x7ffd3a0 …". */
bool held_call_of(pid_t tid, struct held_call *ret)
{
	_cleanup_free_ char *text = NULL;
	const char *p = proc_read(tid, "syscall", &text) < 0 ? "" : text;
	uint64_t number;

	if (!number_take(&p, 10, &number))
		return false;
	*ret = (struct held_call){.tid = tid, .number = (int)number};
	for (size_t i = 0; i < ARRAY_SIZE(ret->args); i++) {
		p += *p == ' ';
		if (!number_take(&p, 16, &ret->args[i]))
			return false;
	}
	return true;
}

bool held_call_read(const struct held_call *call, uint64_t address, void *ret, size_t len)
{
	const struct iovec own = {ret, len}, theirs = {(void *)(uintptr_t)address, len};

	return process_vm_readv(call->tid, &own, 1, &theirs, 1, 0) == (ssize_t)len;
}

int held_call_open_memory(const struct held_call *call, ino_t namespace)
{
	_cleanup_fd_ int process = proc_open(call->tid, ".");
	struct stat ns;

	if (process < 0 || fstatat(process, "ns/pid", &ns, 0) < 0 || ns.st_ino != namespace)
		return -1;
	return openat(process, "mem", O_RDWR | O_CLOEXEC);
}

struct held_fd_name held_call_fd_name(const struct held_call *call, uint64_t fd)
{
	struct held_fd_name name = {""};

	(void)!readlink(proc_path(call->tid, "fd/%u", (uint32_t)fd).s, name.s, sizeof(name.s) - 1);
	return name;
}

/* The attributes of any other file could block. */
struct held_fd_name held_call_protocol(const struct held_call *call)
{
	_cleanup_fd_ int fd =
		open(proc_path(call->tid, "fd/%u", (uint32_t)call->args[0]).s, O_PATH | O_CLOEXEC);
	struct held_fd_name name = {""};
	char kind[sizeof("socket:")] = "";

	if (fd >= 0 && readlink(fd_link(fd).s, kind, sizeof(kind) - 1) > 0 &&
	    !strcmp(kind, "socket:"))
		(void)getxattr(fd_link(fd).s, "system.sockprotoname", name.s, sizeof(name.s) - 1);
	return name;
}

bool held_call_is_nonblocking(const struct held_call *call)
{
	return proc_fd_number(call->tid, (int)call->args[0], "\nflags:", 8) & O_NONBLOCK;
}
