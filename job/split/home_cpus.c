/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The part of mosix-far.so that gives a program its home's counts of CPUs on every node, because
 * relatives divide their work by them. Its libraries size pools of threads, and so see the node.
 */
#include <dlfcn.h>
#include <errno.h>
#include <link.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "ckpt/process/far_semaphore.h"
#include "job/watcher/wide_variables.h"

#define EXPORT __attribute__((visibility("default")))

long real_sysconf(int name) __asm__("__sysconf");

/* The addresses of the executable, or of the library that is Python. */
static uintptr_t code_start, code_bytes;
static _Atomic long counts[_FAR_COUNT_MAX]; /* 0 or less = not known */

/* An optimizer such as BOLT leaves code in several segments. They are sorted by address. */
static int note_code(struct dl_phdr_info *object, size_t size, void *function)
{
	uintptr_t start = 0, end = 0;

	for (const Elf64_Phdr *p = object->dlpi_phdr; p < object->dlpi_phdr + object->dlpi_phnum;
	     p++)
		if (p->p_type == PT_LOAD) {
			start = end ? start : object->dlpi_addr + p->p_vaddr;
			end = object->dlpi_addr + p->p_vaddr + p->p_memsz;
		}
	if ((uintptr_t)function - start >= end - start)
		return 0;
	code_start = start;
	code_bytes = end - start;
	return 1;
}

/* A later dladdr() could wait for ever: a constructor may wait for a thread that counts CPUs. */
__attribute__((constructor)) static void find_program(void)
{
	void *python = dlsym(RTLD_DEFAULT, "Py_IsInitialized");
	const char *width = secure_getenv(WIDE_COUNT);

	if (!python)
		python = dlsym(RTLD_DEFAULT, "PyPy_IsInitialized");
	dl_iterate_phdr(note_code, python ? python : (void *)getauxval(AT_ENTRY));
	if (python && width && !secure_getenv("PYTHON_CPU_COUNT"))
		counts[FAR_COUNT_ONLINE] = strtol(width, NULL, 10);
}

/* Returns 0 or less if the kernel is to answer @caller, as in a job that has no deputy to ask. */
static long count_for(const void *caller, enum far_count which)
{
	const int error = errno;

	if ((uintptr_t)caller - code_start >= code_bytes)
		return 0;
	if (counts[which] <= 0)
		do
			counts[which] = syscall(FAR_CALL, (long)FAR_COUNT, (long)which);
		while (counts[which] < 0 && (errno == EINTR || errno == FAR_AGAIN));
	errno = error;
	return counts[which];
}

/* An allocator may call these functions at its start, when dlsym() would call it back. */
EXPORT long sysconf(int name)
{
	long count = 0;

	if (name == _SC_NPROCESSORS_ONLN || name == _SC_NPROCESSORS_CONF)
		count = count_for(__builtin_return_address(0), name == _SC_NPROCESSORS_ONLN
								       ? FAR_COUNT_ONLINE
								       : FAR_COUNT_CONFIGURED);
	return count > 0 ? count : real_sysconf(name);
}

static int get_cpus(pid_t pid, size_t size, cpu_set_t *ret)
{
	const long len = syscall(SYS_sched_getaffinity, pid, size, ret);

	if (len < 0)
		return -1;
	memset((char *)ret + len, 0, size - (size_t)len);
	return 0;
}

/* True if @set is narrower than that of the job's first process. */
static bool is_pinned(size_t size, const cpu_set_t *set)
{
	cpu_set_t all[8];

	return get_cpus(1, sizeof(all), all) < 0 ||
	       CPU_COUNT_S(size, set) < CPU_COUNT_S(sizeof(all), all);
}

EXPORT int sched_getaffinity(pid_t pid, size_t size, cpu_set_t *ret)
{
	long wanted, count;

	if (get_cpus(pid, size, ret) < 0)
		return -1;
	wanted = count_for(__builtin_return_address(0), FAR_COUNT_ALLOWED);
	if (wanted <= 0 || is_pinned(size, ret))
		return 0;
	if ((size_t)wanted > size * 8) {
		errno = EINVAL;
		return -1;
	}
	count = CPU_COUNT_S(size, ret);
	for (size_t cpu = 0; count < wanted; cpu++) {
		count += !CPU_ISSET_S(cpu, size, ret);
		CPU_SET_S(cpu, size, ret);
	}
	for (size_t cpu = size * 8 - 1; count > wanted; cpu--) {
		count -= CPU_ISSET_S(cpu, size, ret);
		CPU_CLR_S(cpu, size, ret);
	}
	return 0;
}

/* A CPU that sched_getaffinity() has added may be chosen, but that has no effect. */
EXPORT int sched_setaffinity(pid_t pid, size_t size, const cpu_set_t *set)
{
	if (syscall(SYS_sched_setaffinity, pid, size, set) == 0)
		return 0;
	for (long cpu = errno == EINVAL ? count_for(__builtin_return_address(0), FAR_COUNT_ALLOWED)
					: 0;
	     cpu-- > 0;)
		if (CPU_ISSET_S((size_t)cpu, size, set))
			return 0;
	return -1;
}
