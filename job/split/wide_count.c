/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The part of mosix-far.so that gives Python the width as its count of CPUs, under --wide. Its
 * libraries size pools of threads, and so see home's count.
 */
#include <dlfcn.h>
#include <link.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include "job/watcher/wide_variables.h"

#define EXPORT __attribute__((visibility("default")))

long real_sysconf(int name) __asm__("__sysconf");

/* The addresses of the executable, or of the library that is Python. */
static uintptr_t code_start, code_bytes;
static long width; /* 0 or less = none */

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
__attribute__((constructor)) static void find_python(void)
{
	void *python = dlsym(RTLD_DEFAULT, "Py_IsInitialized");
	const char *text = secure_getenv(WIDE_COUNT);

	if (!python)
		python = dlsym(RTLD_DEFAULT, "PyPy_IsInitialized");
	if (!python || !text || secure_getenv("PYTHON_CPU_COUNT"))
		return;
	dl_iterate_phdr(note_code, python);
	width = strtol(text, NULL, 10);
}

/* An allocator may call this at its start, when dlsym() would call it back. */
EXPORT long sysconf(int name)
{
	const bool is_python = (uintptr_t)__builtin_return_address(0) - code_start < code_bytes;

	return name == _SC_NPROCESSORS_ONLN && is_python && width > 0 ? width : real_sysconf(name);
}
