/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Uses kernel leases to learn who has a file open, or is about to write it. */
#ifndef MOSIX_MFSFUSE_SERVER_CHANGES_LEASES_H
#define MOSIX_MFSFUSE_SERVER_CHANGES_LEASES_H

#include <signal.h>

/*
 * The kernel is breaking a lease. All threads block this signal. SIGIO comes instead if the signal
 * queue is full.
 */
#define LEASE_SIGNAL (SIGRTMIN + 4)

/* Takes a read lease whose break sends LEASE_SIGNAL. Returns false if the file has a writer. */
bool lease_take_read(int fd);

/* True for root's files in the system directories. No gate may block processes that use them. */
bool lease_is_system_file(int fd);
/* True for the files that useradd opens with O_NONBLOCK. A lease would make it fail. */
bool lease_is_account_file(int fd);
/* True if @fd, which is open for writing, is the only open file of its inode. */
bool lease_is_alone(int fd);
/* The same for a description that a user's process may share. It is far slower. */
bool lease_is_alone_shared(int fd);
/* True if any process has the file open for writing, or is opening it so. @fd must be read-only. */
bool lease_has_writer(int fd);
/* The opposite, except that both are false on a file system without leases. */
bool lease_rules_out_writer(int fd);

#endif
