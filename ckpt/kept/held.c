/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Walks the places of each process (ckpt/files/file_places.h); see held.h. */
#include "ckpt/kept/held.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "ckpt/files/file_places.h"
#include "common/cleanup.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/number.h"
#include "common/system/proc.h"

static bool is_output(struct holding *h)
{
	struct holding *out = process_find(h->process, HOLDS_DESCRIPTOR, STDOUT_FILENO);
	struct statx st;

	return h->kind == HOLDS_DESCRIPTOR && h->number == STDERR_FILENO && out &&
	       holding_stat(out, &st) && S_ISFIFO(st.stx_mode);
}

static bool is_appending(struct holding *h)
{
	const char *info = holding_info(h);

	return info && number_after(info, "flags:", 8) & O_APPEND;
}

static unsigned int uses_of(struct holding *h, bool is_init)
{
	const bool is_program = h->kind == HOLDS_LINK && h->number == HELD_PROGRAM;
	const int access = holding_access(h);
	unsigned int uses = (access & R_OK ? KEPT_READS : 0) | (is_program ? KEPT_EXECUTES : 0);

	if (h->mapping && h->mapping->shared)
		return uses | KEPT_MAPS | (access & W_OK ? KEPT_OVERWRITES : 0);
	if (h->mapping || is_program)
		return uses | KEPT_MAPS | KEPT_RUNS | (is_init ? KEPT_INIT : 0);
	if (access & W_OK)
		uses |= is_appending(h) ? KEPT_APPENDS : KEPT_OVERWRITES;
	return uses | (is_init && is_output(h) ? KEPT_OUTPUT : 0);
}

static int add_place(Kept__List *list, const struct open_files_job *job, struct holding *h)
{
	const char *name = holding_name(h);
	unsigned int uses = KEPT_HELD;
	struct statx st;
	Kept__File *f;
	int r;

	if (!name || *name != '/' || path_is_within(name, "/proc") ||
	    name[proc_name_length(name)] || !file_places_stat(h, &st) || !st.stx_nlink)
		return 0;
	if (S_ISREG(st.stx_mode))
		uses |= uses_of(h, h->pid == job->init);
	if (!open_files_covers(job, name))
		uses |= KEPT_OF_NODE;
	if (uses & KEPT_OF_NODE && !(uses & (KEPT_MAPS | KEPT_WRITES)))
		return 0;
	r = kept_list_add(list, name, uses, &f);
	if (r == 0)
		f->inode = file_inode(st.stx_ino);
	return r == -ENOMEM ? r : 0;
}

int kept_add_held(Kept__List *list, const struct open_files_job *job, struct snapshot *s)
{
	list->init = job->init;
	for (struct job_process *p = NULL; snapshot_next_process(s, &p);) {
		int r = process_list(p, HOLDS_DESCRIPTOR | HOLDS_MAPPING);

		for (struct holding *h = NULL; r == 0 && file_places_next(p, &h);)
			r = add_place(list, job, h);
		if (r < 0 && (process_pid(p) == job->init || !file_places_is_process_gone(r)))
			return r;
	}
	return snapshot_error(s);
}
