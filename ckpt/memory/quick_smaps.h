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

/*
 * Prepares while the process runs. A mapping with @min_bytes of pages is huge. Returns NULL if
 * there is none, or after an error.
 */
struct quick_smaps *quick_smaps_new(pid_t pid, uint64_t min_bytes);
struct quick_smaps *quick_smaps_free(struct quick_smaps *q);
/*
 * Gets the present text of smaps, in which only the counts of pages are wrong. Works once. @uffd
 * tracks the process's writes (written_pages.h). Returns 0, or a negative errno if the caller must
 * use the real file.
 */
int quick_smaps_read(struct quick_smaps *q, int uffd, char **ret);

#endif
