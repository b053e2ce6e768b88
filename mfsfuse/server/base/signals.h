/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The real-time signals that the watch thread of mosix-mfsd reads (delegation/local_changes.c). */
#ifndef MOSIX_MFSFUSE_SERVER_BASE_SIGNALS_H
#define MOSIX_MFSFUSE_SERVER_BASE_SIGNALS_H

#include <signal.h>

/*
 * The kernel is breaking a lease. All threads block this signal. SIGIO comes instead if the signal
 * queue is full.
 */
#define LEASE_SIGNAL (SIGRTMIN + 4)
/*
 * Wakes the watch thread when a local process waits for a client's writes
 * (delegation/write_behind.c).
 */
#define WRITE_GRANT_SIGNAL (LEASE_SIGNAL + 1)

#endif
