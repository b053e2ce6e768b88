/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which pages a process has written. The kernel protects them for whoever has a userfaultfd of the
 * process, and notes the first write to each without anybody's help (Linux 6.7).
 */
#ifndef MOSIX_CKPT_MEMORY_WRITTEN_PAGES_H
#define MOSIX_CKPT_MEMORY_WRITTEN_PAGES_H

#include "ckpt/memory/private_memory.h"

/* Takes a new userfaultfd into use. 0 or negative. */
int writes_begin(int uffd);

/*
 * Finds the pages with contents in @mappings that were written since the last call, or may have
 * been; at first these are all. No thread of the process may run, or the scan would miss what a
 * device or another process is about to write. Adds to @ret; 0 or negative. After an error, as when
 * the process has executed another program, @uffd is of no more use.
 *
 * The call can make the kernel join a mapping with a neighbour that it has not scanned. So the
 * result holds only for @mappings, not for a list that the caller reads afterwards.
 */
int writes_find(int uffd, int pagemap, const struct ranges *mappings, struct ranges *ret);

/* Does the same for the last time, so it protects nothing. In the same walk through the page tables
 * it adds all pages with contents to @ret_all. */
int writes_find_last(int pagemap, const struct ranges *mappings, struct ranges *ret,
		     struct ranges *ret_all);

#endif
