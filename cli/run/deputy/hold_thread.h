/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The two threads by which mosixd holds the deputy's death and stops back from its caller
 * (daemon/home/deputy/holds.h). They only wait for a signal and exit. mosixd keeps them in a stop
 * of ptrace(2) with that signal pending, so they exit as soon as it lets go or dies.
 *
 * Meanwhile they take no signals. But execve() waits for the tracer, criu cannot save the process,
 * and gdb cannot attach to it.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_HOLD_THREAD_H
#define MOSIX_CLI_RUN_DEPUTY_HOLD_THREAD_H

#include <stdint.h>

/* Thread IDs; 0 if a thread could not be started. */
struct hold_threads {
	uint32_t hold, brake;
};

/* Ends the caller's last such threads, and starts new ones. */
struct hold_threads hold_threads_start(void);

#endif
