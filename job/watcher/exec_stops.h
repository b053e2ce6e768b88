/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stops each process of a job just after it has executed a program. fanotify reports the open of
 * the program, and the process is traced from then until that stop. If the caller dies, the kernel
 * lets every process go on.
 */
#ifndef MOSIX_JOB_WATCHER_EXEC_STOPS_H
#define MOSIX_JOB_WATCHER_EXEC_STOPS_H

#include <sys/types.h>

#include "common/err.h"

struct exec_stops;

/* Gets a stopped process, which goes on afterwards. */
typedef void exec_stop_fn(void *arg, pid_t pid, bool is_script, bool was_deputy);

/* Watches the mounts of process @init. Only this call needs CAP_SYS_ADMIN. It takes SIGALRM. */
int exec_stops_new(struct exec_stops **ret, pid_t init, exec_stop_fn *fn, void *arg, struct err *e);
/* Lets the executable of @pid run without a stop for about a second. */
void exec_stops_ignore(struct exec_stops *s, pid_t pid);

#endif
