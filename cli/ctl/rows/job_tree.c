/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts children below their roots; see job_tree.h. */
#include "cli/ctl/rows/job_tree.h"

#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>

#include "common/cleanup.h"

struct entry {
	Mosix__JobRow *row;
	uint64_t root;
	struct entry *prev, *next;
	/* The first entry of a family also stands for it in the table, which keeps their order. */
	struct entry *members;
	UT_hash_handle hh;
};

void job_tree_arrange(Mosix__JobRow **rows, size_t count)
{
	_cleanup_free_ struct entry *entries = calloc(count + 1, sizeof(*entries));
	struct entry *families = NULL, *family, *e;

	for (size_t i = 0; entries && i < count; i++) {
		e = &entries[i];
		e->row = rows[i];
		e->root = e->row->parent ? e->row->parent : e->row->job;
		HASH_FIND(hh, families, &e->root, sizeof(e->root), family);
		if (!family) {
			family = e;
			HASH_ADD(hh, families, root, sizeof(e->root), family);
		}
		if (e->row->parent)
			DL_APPEND(family->members, e);
		else
			DL_PREPEND(family->members, e);
	}
	for (family = families; family; family = family->hh.next)
		DL_FOREACH (family->members, e)
			*rows++ = e->row;
	HASH_CLEAR(hh, families);
}
