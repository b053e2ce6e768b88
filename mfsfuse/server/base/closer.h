/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets the threads of mosix-mfsd close a descriptor without waiting for the close. */
#ifndef MOSIX_MFSFUSE_SERVER_BASE_CLOSER_H
#define MOSIX_MFSFUSE_SERVER_BASE_CLOSER_H

/*
 * Closes @fd in another thread; ignores -1. Use this while holding a lock that other threads need:
 * closing the last descriptor of a deleted file may take seconds, and a close blocks for ever on a
 * file system whose server is down.
 */
void close_later(int fd);
/*
 * Starts the thread for close_later(). Call this once, beforehand. Returns 0 or a negative errno.
 */
int closer_start(void);

#endif
