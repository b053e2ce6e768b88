/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu during a dump. Where root lacks CAP_SYS_RESOURCE, as in a container, only the
 * owner of the job's user namespace may read the job's resource limits.
 */
#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/briefed.h"
#include "common/rights/namespace_owner.h"

#define ARGUMENTS_MAX 6

long syscall(long number, ...)
{
	static long (*plain)(long number, ...);
	const struct briefing_file *b;
	struct former_self root;
	void *a[ARGUMENTS_MAX];
	va_list ap;
	long r;

	va_start(ap, number);
	for (size_t i = 0; i < ARGUMENTS_MAX; i++)
		a[i] = va_arg(ap, void *);
	va_end(ap);
	if (!plain)
		*(void **)&plain = dlsym(RTLD_NEXT, "syscall");
	r = plain(number, a[0], a[1], a[2], a[3], a[4], a[5]);
	if (number != SYS_prlimit64 || r == 0 || errno != EPERM || a[2])
		return r;
	b = briefed_file();
	if (!b || namespace_owner_enter(&(struct namespace_owner){.user = b->uid}, &root) < 0)
		return r;
	r = plain(number, a[0], a[1], NULL, a[3]);
	namespace_owner_leave(&root);
	return r;
}
