/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Adapts a restored process to a CPU whose XSAVE area is larger, or laid out differently, than that
 * of the CPU on which it was saved. criu puts the registers themselves into the new places. But the
 * process also has such areas in its memory, and remembers their size:
 *
 *  - glibc's trampolines (register_code.h) would write past their frames. Their sizes grow here.
 *    So does the least size of a signal stack, which the kernel has told the process at its start.
 *  - Other code with XSAVE, such as Wine's, keeps its size in a place that we do not know. Code
 *    that looks into signal frames, such as .NET's, may remember offsets. Both are refused.
 *  - A thread may stand in a trampoline or a signal handler, and later load an area of the old CPU.
 *    That is refused unless this CPU reads the area in the same way.
 *  - A process that has just begun may be measuring the old CPU, and is refused too.
 *
 * The search for areas covers the stacks on which threads run. It misses a handler that has
 * switched to another stack, and it may take the remains of an old frame for a live one.
 */
#ifndef MOSIX_CKPT_STATE_REGISTER_AREAS_H
#define MOSIX_CKPT_STATE_REGISTER_AREAS_H

#include <sys/types.h>

#include "common/err.h"

/* Remembers the code that the processes of one job share. */
struct register_areas;

struct register_change {
	bool shifts_sets; /* some of the job's registers have other offsets here */
	/* Called after each MiB of code, perhaps from home. A negative errno ends the work. */
	int (*progress)(void *arg);
	void *arg;
};

/* Returns NULL if memory is short. */
struct register_areas *register_areas_new(const struct register_change *change);
void register_areas_freep(struct register_areas **a);

/*
 * The caller must have stopped all threads of @pid as their tracer. Returns 0, or a negative errno
 * with a message: -ENOTSUP if the process must not run here.
 */
int register_areas_adapt(struct register_areas *a, pid_t pid, struct err *e);

#endif
