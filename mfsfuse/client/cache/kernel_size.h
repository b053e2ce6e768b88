/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel asks for a file's size neither at an open nor in sendfile(), splice() or
 * copy_file_range(), which end at the size that it saw last. So an open that finds a larger one
 * waits while a thread of mosix-mfs calls stat() on the file.
 *
 * The kernel ignores the size in an answer if the inode has changed meanwhile. mosix-mfs therefore
 * keeps a lower bound, which most answers cannot raise.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_KERNEL_SIZE_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_KERNEL_SIZE_H

#include "mfsfuse/client/inodes/inodes.h"

/* Notes that the kernel writes up to @end. */
void kernel_size_raise(struct inode *i, uint64_t end);
/* Notes that the kernel may take this size. */
void kernel_size_lower(struct inode *i, uint64_t size);
/* True if the kernel may know a smaller size. */
bool kernel_size_lags(const struct inode *i, uint64_t size);
/* Makes the kernel ask for the attributes. For a TASK_SIZES thread. Returns false on failure. */
bool kernel_size_stat(const struct inode *i);
/* Repeats that until the kernel knows @size, or a smaller one that is true, for two seconds. */
void kernel_size_refresh(struct inode *i, uint64_t size);

#endif
