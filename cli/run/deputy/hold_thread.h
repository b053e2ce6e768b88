/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Linux lets nobody reap a process while one of its threads is a zombie, and a traced thread stays
 * a zombie until its tracer lets go. So a deputy starts a thread that only waits for a signal and
 * exits. mosixd traces that thread, and then sends the signal (daemon/home/deputy/holds.h).
 *
 * A zombie takes no part in signals and stops, and debuggers pass it over. But execve() waits until
 * the tracer has let go, and criu cannot save such a process.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_HOLD_THREAD_H
#define MOSIX_CLI_RUN_DEPUTY_HOLD_THREAD_H

#include <sys/types.h>

/* Ends the caller's last such thread, and starts a new one. Returns its ID, or 0 on failure. */
pid_t hold_thread_start(void);

#endif
