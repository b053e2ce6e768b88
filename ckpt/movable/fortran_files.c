/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the program of a process only if that writes a file; see fortran_files.h. */
#include "ckpt/movable/fortran_files.h"

#include <stdio.h>
#include <unistd.h>

#include "ckpt/movable/code_search.h"
#include "ckpt/movable/fortran_code.h"
#include "common/files/identity.h"

static bool inquires(struct job_process *p)
{
	static struct code_search search;

	for (struct holding *h = NULL; process_next(p, HOLDS_MAPPING, &h);)
		if (code_search_mapping(&search, h->mapping, fortran_code_inquires) > 0)
			return true;
	return false;
}

/* Advances to the next descriptor that may count. Nobody can ask for a scratch file by name. */
static bool next_written(struct job_process *p, struct holding **h, struct statx *ret)
{
	while (process_next(p, HOLDS_DESCRIPTOR, h))
		if ((*h)->number > STDERR_FILENO && holding_access(*h) & W_OK &&
		    holding_stat(*h, ret) && S_ISREG(ret->stx_mode) && ret->stx_nlink &&
		    holding_name(*h))
			return true;
	return false;
}

static struct holding *first_of_process(struct job_process *p)
{
	struct holding *h = NULL;
	struct statx st;

	return next_written(p, &h, &st) && inquires(p) ? h : NULL;
}

static int each_of_process(struct job_process *p, numbered_file_fn *fn, void *arg)
{
	struct numbered_file file = {.pid = process_pid(p)};
	struct statx st;
	int r = 0;

	if (!first_of_process(p) || process_inner_pid(p, &file.inner_pid) < 0)
		return 0;
	for (struct holding *h = NULL; r == 0 && next_written(p, &h, &st);) {
		file.fd = h->number;
		file.dev = file_dev(&st);
		file.inode = st.stx_ino;
		file.block = st.stx_blksize;
		snprintf(file.name, sizeof(file.name), "%s", holding_name(h));
		r = fn(arg, &file);
	}
	return r;
}

int fortran_files_each(struct snapshot *s, numbered_file_fn *fn, void *arg)
{
	int r = 0;

	for (struct job_process *p = NULL; r == 0 && snapshot_next_process(s, &p);)
		r = each_of_process(p, fn, arg);
	return r;
}

struct holding *fortran_files_find(struct snapshot *s)
{
	struct holding *h = NULL;

	for (struct job_process *p = NULL; !h && snapshot_next_process(s, &p);)
		h = first_of_process(p);
	return h;
}
