/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches the files that processes execute, and remembers the results. */
#ifndef MOSIX_CKPT_MOVABLE_CODE_SEARCH_H
#define MOSIX_CKPT_MOVABLE_CODE_SEARCH_H

#include <sys/stat.h>

#include "common/system/proc_maps.h"

#define CODE_SEARCH_KNOWN 509

/* Starts zeroed. The processes of a job mostly execute the same files. */
struct code_search {
	struct code_search_known {
		dev_t dev;
		uint64_t inode;
		struct statx_timestamp changed;
		int result;
	} known[CODE_SEARCH_KNOWN];
};

/*
 * Returns what @search, which is always the same for one @s, says of the mapping's file; 0 if the
 * mapping is no code of a file; or a negative errno. Call it after file_reader_become().
 */
int code_search_mapping(struct code_search *s, const struct proc_mapping *m, int (*search)(int fd));

#endif
