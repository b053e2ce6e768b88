/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The served /proc (doc/processes.md). A thread answers for the job's own processes and for the
 * node's files, with links into the kernel's /proc, so these work whatever the guest waits for. It
 * passes all that concerns the processes of home to the guest's loop (of_home.h).
 */
#ifndef MOSIX_JOB_GUEST_PROC_SERVED_H
#define MOSIX_JOB_GUEST_PROC_SERVED_H

#include "job/guest/daemon_connection.h"

/* Makes the mount in advance. A failure shows in served_proc_attach(). */
void served_proc_prepare(const struct job_copy *copy, struct daemon_connection *daemon);
/* Covers job_copy.proc, in the mount namespace of @init, if the job is to see home's processes. */
int served_proc_attach(pid_t init, struct err *e);
bool served_proc_is_attached(void);
/* Starts the thread again in a successor. Returns 0 or a negative errno. */
int served_proc_take_over(void);

#endif
