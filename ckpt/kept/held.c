/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Walks the places of each process (ckpt/state/file_places.h); see held.h. */
#include "ckpt/kept/held.h"

#include <errno.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "ckpt/state/file_places.h"
#include "common/cleanup.h"
#include "common/file_identity.h"
#include "common/mount_point.h"
#include "common/system/proc.h"

struct walk {
	Kept__List *list;
	const struct open_files_job *job;
	const struct file_places *places;
	bool is_init;
};

static bool is_output(const struct walk *w, uint64_t place)
{
	struct statx st;

	return w->is_init && place == STDERR_FILENO &&
	       file_places_stat(w->places, STDOUT_FILENO, &st) == 0 && S_ISFIFO(st.stx_mode);
}

static unsigned int uses_of(const struct walk *w, uint64_t place)
{
	const enum place_mapping mapping = file_places_mapping(w->places, place);
	const int access = file_places_access(w->places, place);
	unsigned int uses = access & R_OK ? KEPT_READS : 0;

	if (file_places_is_executable(place))
		uses |= KEPT_EXECUTES;
	if (mapping == PLACE_MAPS_PRIVATELY)
		return uses | KEPT_MAPS | KEPT_RUNS | (w->is_init ? KEPT_INIT : 0);
	if (mapping == PLACE_MAPS_SHARED)
		return uses | KEPT_MAPS | (access & W_OK ? KEPT_OVERWRITES : 0);
	if (access & W_OK)
		uses |= file_places_is_appending(w->places, place) ? KEPT_APPENDS : KEPT_OVERWRITES;
	return uses | (is_output(w, place) ? KEPT_OUTPUT : 0);
}

static int add_place(void *arg, uint64_t place)
{
	const struct walk *w = arg;
	const struct place_name name = file_places_name(w->places, place);
	unsigned int uses = KEPT_HELD;
	struct statx st;
	Kept__File *f;
	int r;

	if (*name.s != '/' || path_is_within(name.s, "/proc") || name.s[proc_name_length(name.s)] ||
	    file_places_stat(w->places, place, &st) < 0 || !st.stx_nlink)
		return 0;
	if (S_ISREG(st.stx_mode))
		uses |= uses_of(w, place);
	if (!open_files_covers(w->job, name.s))
		uses |= KEPT_OF_NODE;
	if (uses & KEPT_OF_NODE && !(uses & (KEPT_MAPS | KEPT_WRITES)))
		return 0;
	r = kept_list_add(w->list, name.s, uses, &f);
	if (r == 0)
		f->inode = file_inode(st.stx_ino);
	return r == -ENOMEM ? r : 0;
}

int kept_add_held(Kept__List *list, const struct open_files_job *job)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int n = tasks_list(job->cgroup, &pids);

	list->init = job->init;
	for (int i = 0; i < n; i++) {
		_cleanup_(file_places_freep) struct file_places *places = NULL;
		int r = file_places_open(&places, pids[i]);
		struct walk w = {list, job, places, pids[i] == job->init};

		if (r == 0)
			r = file_places_each(places, add_place, &w);
		if (r < 0 && (w.is_init || !file_places_is_process_gone(r)))
			return r;
	}
	return n < 0 ? n : 0;
}
