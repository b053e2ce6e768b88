/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which signals the server's threads use. */
#ifndef MOSIX_MFSFUSE_SERVER_SIGNALS_H
#define MOSIX_MFSFUSE_SERVER_SIGNALS_H

#include <signal.h>

/* A lease is wanted back; blocked everywhere. SIGIO comes instead when the queue is full. */
#define LEASE_SIGNAL (SIGRTMIN + 4)
/* Wakes the watch when a local process waits for a client's writes
 * (mfsfuse/server/delegation/write_behind.c). */
#define BEHIND_SIGNAL (LEASE_SIGNAL + 1)

#endif
