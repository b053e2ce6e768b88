/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files among criu's images through which the worker (ckpt/worker/forked_restore.h) tells
 * forked_areas.c how to build the mappings that hold pages shared since a fork.
 */
#ifndef MOSIX_PRELOAD_FORKED_PLAN_H
#define MOSIX_PRELOAD_FORKED_PLAN_H

#include <stdint.h>

/*
 * Holds a struct forked_area for each mapping, followed by its steps. A new layout needs a new
 * name, because an upgrade can replace the library under a running worker.
 */
#define FORKED_PLAN "forked-plan"
/* Files with pages, at offsets equal to their addresses. Their numbers count from 1. */
#define FORKED_PAGES "forked-%u"
/* criu passes this descriptor to mmap() for such a mapping, with its offset in the plan. */
#define FORKED_FD (-41)

struct forked_area {
	uint64_t start, end;
	uint64_t inherited_bytes; /* so much of its beginning comes from the parent process */
	uint64_t parent;          /* offset of the parent's area, if there are such bytes */
	uint64_t step_count;
	/* The library writes where criu keeps the mapping for now, and in which process. */
	void *place;
	int64_t pid;
};

struct forked_step {
	uint64_t start, end;
	uint64_t file; /* the pages move out of this file; with 0 they are discarded */
};

#endif
