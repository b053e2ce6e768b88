/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel asks for a file's size neither at an open nor in sendfile(), splice() or
 * copy_file_range(), which end at the size that it saw last. So mosix-mfs follows that size, and
 * answers an open that finds a larger one with ESTALE. The kernel then looks the name up again,
 * which gives it the size, and repeats the open once.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_KERNEL_SIZE_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_KERNEL_SIZE_H

#include "mfsfuse/client/client.h"

/* Notes that the kernel gets this size, writes up to @end, or finds the file's end there. */
void kernel_size_set(struct inode *i, uint64_t size);
void kernel_size_raise(struct inode *i, uint64_t end);
void kernel_size_lower(struct inode *i, uint64_t end);
/* True if the kernel may know a smaller size. */
bool kernel_size_lags(const struct inode *i, uint64_t size);

/* Notes that @thread gets ESTALE, so that its next open is the one repetition. */
void kernel_size_note_stale(pid_t thread);
/* Lets the server foresee the next function. */
void kernel_size_announce(struct call *c);
/* Returns true if the OPEN @c, which has found @size, must fail with ESTALE. */
bool kernel_size_needs_retry(const struct call *c, uint64_t size);

#endif
