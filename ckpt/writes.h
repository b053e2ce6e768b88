/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which pages a process has written. The kernel protects them for whoever has a userfaultfd of the
 * process, and notes the first write to each without anybody's help (Linux 6.7).
 */
#ifndef MOSIX_CKPT_WRITES_H
#define MOSIX_CKPT_WRITES_H

#include <sys/types.h>

#include "ckpt/memory.h"

/* Takes a new userfaultfd into use. 0 or negative. */
int writes_begin(int uffd);

/* Finds the pages with contents that were written since the last call, or may have been; at first
 * these are all. Only while no thread of the process runs: what a device or another process is
 * about to write into a page would be missed. Adds to @ret; 0 or negative. After an error, as when
 * the process has executed another program, @uffd is of no more use. */
int writes_find(int uffd, pid_t pid, int pagemap, struct ranges *ret);

#endif
