/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the death of one process from killing another during a dump. While criu runs its code in a
 * thread, it waits for any child, and gives up on the spot if another one has died. That leaves a
 * breakpoint or foreign registers in the thread. So this module hides such deaths from criu, and
 * the worker notices them when the dump is done.
 */
#ifndef MOSIX_CKPT_PRELOAD_DUMP_OTHER_DEATHS_H
#define MOSIX_CKPT_PRELOAD_DUMP_OTHER_DEATHS_H

#include <sys/ptrace.h>
#include <sys/types.h>

/* Follows criu's calls of ptrace(), to know which thread runs. */
void other_deaths_note_request(enum __ptrace_request request, pid_t tid);

#endif
