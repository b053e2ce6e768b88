/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Replaces ptrace() in criu during a dump, to hide the tether (ckpt/process/tether_mark.h) among a
 * thread's seccomp filters. criu expects a thread in filter mode to have a filter, so a tether that
 * is the oldest one appears as a filter that allows everything.
 */
#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/ptrace.h>
#include <linux/seccomp.h>

#include "ckpt/preload/dump/interference.h"
#include "ckpt/preload/hide_pages.h"
#include "ckpt/process/tether_mark.h"

static long real_ptrace(enum __ptrace_request request, pid_t pid, uintptr_t address, void *data)
{
	static long (*next)(enum __ptrace_request, ...);

	if (!next)
		*(void **)&next = dlsym(RTLD_NEXT, "ptrace");
	return next(request, pid, address, data);
}

/* The kernel counts a thread's filters from the oldest. */
static bool is_tether(pid_t pid, uintptr_t index)
{
	static const struct sock_filter mark = TETHER_MARK;
	struct sock_filter program[TETHER_LENGTH_MAX];
	const long length = real_ptrace(PTRACE_SECCOMP_GET_FILTER, pid, index, NULL);

	return length > 0 && length <= TETHER_LENGTH_MAX &&
	       real_ptrace(PTRACE_SECCOMP_GET_FILTER, pid, index, program) == length &&
	       memcmp(program, &mark, sizeof(mark)) == 0;
}

/* Converts the number under which criu knows a filter to the kernel's. */
static uintptr_t real_index(pid_t pid, uintptr_t index)
{
	for (uintptr_t i = 1; i <= index; i++)
		index += is_tether(pid, i);
	return index;
}

static long get_filter(pid_t pid, uintptr_t index, struct sock_filter *ret)
{
	if (index || !is_tether(pid, 0))
		return real_ptrace(PTRACE_SECCOMP_GET_FILTER, pid, real_index(pid, index), ret);
	if (ret)
		*ret = (struct sock_filter)TETHER_STAND_IN;
	return 1;
}

static long get_metadata(pid_t pid, uintptr_t size, struct __ptrace_seccomp_metadata *data)
{
	const uint64_t index = data->filter_off;
	long r;

	data->filter_off = real_index(pid, index);
	r = real_ptrace(PTRACE_SECCOMP_GET_METADATA, pid, size, data);
	data->filter_off = index;
	return r;
}

long ptrace(enum __ptrace_request request, ...)
{
	uintptr_t address;
	void *data;
	va_list ap;
	pid_t pid;
	long r;

	va_start(ap, request);
	pid = va_arg(ap, pid_t);
	address = (uintptr_t)va_arg(ap, void *);
	data = va_arg(ap, void *);
	va_end(ap);
	if (request == PTRACE_SECCOMP_GET_FILTER)
		return get_filter(pid, (unsigned int)address, data);
	if (request == PTRACE_SECCOMP_GET_METADATA)
		return get_metadata(pid, address, data);
	if (request == PTRACE_POKEDATA && !hide_pages_may_write(pid)) {
		errno = ECANCELED;
		return -1;
	}
	r = interference_admits(request, pid) ? real_ptrace(request, pid, address, data) : 0;
	if (r == 0 && request == PTRACE_GETSIGINFO)
		interference_edit_stop(pid, data);
	return r;
}
