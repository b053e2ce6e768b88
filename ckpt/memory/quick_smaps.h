/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the flags of a frozen process's mappings for criu, in a time that does not grow with its
 * memory. Only /proc/PID/smaps has them, and it counts each page first: 15 ms per GiB.
 */
#ifndef MOSIX_MEMORY_QUICK_SMAPS_H
#define MOSIX_MEMORY_QUICK_SMAPS_H

#include <stdint.h>
#include <sys/types.h>

struct quick_smaps;
struct ranges;

/*
 * Prepares while the process runs. A private mapping with @min_bytes of pages is huge, and so is
 * each of @shared. Returns NULL if there is none, or after an error.
 */
struct quick_smaps *quick_smaps_new(pid_t pid, uint64_t min_bytes, const struct ranges *shared);
struct quick_smaps *quick_smaps_free(struct quick_smaps *q);
/*
 * Gets the present text of smaps, in which only the counts of pages are wrong. Works once. @uffd
 * and @shared_uffd track the process's writes (written_pages.h, shared_watch.h), or are -1. Returns
 * 0, or a negative errno if the caller must use the real file.
 */
int quick_smaps_read(struct quick_smaps *q, int uffd, int shared_uffd, char **ret);

#endif
