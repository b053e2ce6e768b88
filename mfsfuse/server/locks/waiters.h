/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells whether a lock on a file's last possible byte keeps all programs of this node waiting. */
#ifndef MOSIX_MFSFUSE_SERVER_LOCKS_WAITERS_H
#define MOSIX_MFSFUSE_SERVER_LOCKS_WAITERS_H

/*
 * True if each other process that has the file @fd open waits for a record lock on it, and all who
 * wait want it up to the end. It stalls all locking for a moment.
 */
bool waiters_all_want_end(int fd);

#endif
