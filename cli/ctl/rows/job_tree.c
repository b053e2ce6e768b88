/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts children below their roots; see job_tree.h. */
#include "cli/ctl/rows/job_tree.h"

#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/net/message.h"

struct entry {
	Mosix__JobRow *row;
	uint64_t root;
	struct entry *prev, *next;
	/* The first entry of a family also stands for it in the table, which keeps their order. */
	struct entry *members;
	UT_hash_handle hh;
};

uint64_t job_tree_root(const Mosix__JobRow *row)
{
	const Mosix__QueueOptions *q = row->queue;

	if (q && (q->leader || q->array_job))
		return q->leader ? q->leader : q->array_job;
	return row->parent ? row->parent : row->job;
}

static void add_figures(Mosix__JobRow *root, const Mosix__JobRow *member)
{
	root->cpu_usec += member->cpu_usec;
	root->rss += member->rss;
	root->demand += member->demand;
	root->used += member->used;
	root->processes += member->processes;
}

static struct entry *find_root(struct entry *table, const Mosix__JobRow *row)
{
	const uint64_t root = job_tree_root(row);
	struct entry *e = NULL;

	if (root != row->job && root != row->parent)
		HASH_FIND(hh, table, &root, sizeof(root), e);
	return e;
}

void job_tree_fold(Mosix__Reply *ps, bool keeps_members)
{
	_cleanup_free_ struct entry *entries = calloc(ps->n_jobs + 1, sizeof(*entries));
	struct entry *roots = NULL, *root;
	size_t kept = 0;

	if (!entries)
		return;
	for (size_t i = 0; i < ps->n_jobs; i++) {
		const Mosix__QueueOptions *q = ps->jobs[i]->queue;

		entries[i] = (struct entry){.row = ps->jobs[i], .root = ps->jobs[i]->job};
		if (q && (q->array || q->nodes))
			HASH_ADD(hh, roots, root, sizeof(uint64_t), &entries[i]);
	}
	/* A task may have parts, so those go first. */
	for (int is_task = 0; is_task <= 1; is_task++) {
		for (size_t i = 0; i < ps->n_jobs; i++) {
			root = find_root(roots, ps->jobs[i]);
			/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): it has a root */
			if (!root || is_task != !ps->jobs[i]->queue->leader)
				continue;
			root->row->children++;
			if (!keeps_members)
				add_figures(root->row, ps->jobs[i]);
		}
	}
	for (size_t i = 0; i < ps->n_jobs; i++) {
		const Mosix__JobRow *row = ps->jobs[i];
		const bool is_ended_part = row->has_ended && row->queue && row->queue->leader;

		if (keeps_members || (!find_root(roots, row) && !is_ended_part))
			ps->jobs[kept++] = ps->jobs[i];
		else
			msg_free(ps->jobs[i]);
	}
	ps->n_jobs = kept;
	HASH_CLEAR(hh, roots);
}

void job_tree_arrange(Mosix__JobRow **rows, size_t count)
{
	_cleanup_free_ struct entry *entries = calloc(count + 1, sizeof(*entries));
	struct entry *families = NULL, *family, *e;

	for (size_t i = 0; entries && i < count; i++) {
		e = &entries[i];
		e->row = rows[i];
		e->root = job_tree_root(e->row);
		HASH_FIND(hh, families, &e->root, sizeof(e->root), family);
		if (!family) {
			family = e;
			HASH_ADD(hh, families, root, sizeof(e->root), family);
		}
		if (e->root != e->row->job)
			DL_APPEND(family->members, e);
		else
			DL_PREPEND(family->members, e);
	}
	for (family = families; family; family = family->hh.next)
		DL_FOREACH (family->members, e)
			*rows++ = e->row;
	HASH_CLEAR(hh, families);
}
