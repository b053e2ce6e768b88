/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The last steps of a job's process 1 into its container. The guest's child takes them before it
 * executes mosix-init; the child of a waiting mosix-init takes them itself.
 */
#ifndef MOSIX_JOB_INIT_ENTRY_H
#define MOSIX_JOB_INIT_ENTRY_H

#include <stdint.h>

#define ENTRY_TTY (-2)

/* Returns a detached /proc for the caller's PID namespace, or -1 with errno set. */
int entry_create_proc(void);
/*
 * Mounts @proc in the working directory, and lets the PIDs begin at @first_pid unless that is 0.
 * Parts of it become read-only @for_root. Returns false with errno set.
 */
bool entry_attach_proc(int proc, uint32_t first_pid, bool for_root);
/*
 * Makes @fds[n] descriptor n, for each n below LINK_STREAM_END, and closes all others. For 0 to 2,
 * -1 gives /dev/null and ENTRY_TTY opens @tty. Returns false with errno set.
 */
bool entry_install_fds(const int *fds, const char *tty);

#endif
