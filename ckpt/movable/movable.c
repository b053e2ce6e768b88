/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes a search through the job, in the order in which the reasons take precedence; see movable.h.
 * Sockets and pipes come after all processes, because their other ends may belong to any of them.
 */
#include "ckpt/movable/movable.h"

#include <errno.h>

#include "ckpt/files/shared_files.h"
#include "ckpt/movable/descriptors.h"
#include "ckpt/movable/ends.h"
#include "ckpt/movable/files.h"
#include "ckpt/movable/home_ties.h"
#include "ckpt/movable/locks.h"
#include "ckpt/movable/numbered_files.h"
#include "ckpt/movable/processes.h"
#include "ckpt/movable/sessions.h"
#include "ckpt/movable/sockets.h"
#include "common/fail_point.h"
#include "common/safe_text.h"

static void check_clients(struct look *l)
{
	struct movable *m = l->result;

	if (look_wants(l, RESOURCE_LISTENER) && !l->job->has_network &&
	    listening_find(l->snapshot, &m->listening))
		look_report(l, RESOURCE_LISTENER, NULL, m->listening.text);
	if (look_wants(l, RESOURCE_AWAITED_PIPE) && l->job->is_at_home &&
	    shared_files_expects_at_pipe(l->snapshot, &m->pipe))
		look_report(l, RESOURCE_AWAITED_PIPE, NULL, text_make_safe(m->pipe.text));
}

static int report_if_renumbered(void *look, const struct numbered_file *file)
{
	struct look *l = look;

	if (l->job->keeps_numbers && look_is_of_home(l, file->name))
		return 0;
	l->result->has_updated_file |= file->kind == NUMBERED_UPDATED;
	if (!l->job->may_renumber)
		look_report(l,
			    file->kind == NUMBERED_LOCKED ? RESOURCE_LOCKED_FILE
							  : RESOURCE_UPDATED_FILE,
			    file->holding, NULL);
	return 1;
}

/* Even a job that may renumber its files is warned of them, so this looks for those too. */
static void check_numbered_files(struct look *l)
{
	unsigned int kinds = look_wants(l, RESOURCE_UPDATED_FILE) ? NUMBERED_UPDATED : 0;

	if (look_wants(l, RESOURCE_LOCKED_FILE))
		kinds |= NUMBERED_LOCKED;
	if (kinds && TEST_NUMBER("node/notes-numbers", 1))
		(void)numbered_files_each(l->snapshot, kinds, report_if_renumbered, l);
}

/* The links in /proc of a process that exits during the search fail with EACCES too. */
static bool has_exited(pid_t pid)
{
	struct proc_stat st;
	const int r = proc_stat(pid, &st);

	return r < 0 ? r == -ESRCH : st.state == 'Z' || st.state == 'X';
}

static int check_processes(struct look *l)
{
	struct remote_locks remote = locks_begin(l);

	for (struct job_process *p = NULL;
	     !look_is_done(l) && snapshot_next_process(l->snapshot, &p);) {
		int r = processes_check(l, p);

		if (r == 0)
			r = files_check(l, p);
		if (r == 0)
			descriptors_check(l, &remote, p);
		if (r < 0 && r != -ESRCH && !has_exited(process_pid(p)))
			return r;
	}
	processes_check_moment(l);
	return 0;
}

static int check_shared_files(struct look *l)
{
	/* The plan of a split covers the other kinds, and any writer would pull the child back. */
	const unsigned int kinds = l->job->purpose == PURPOSE_SPLIT
					   ? SHARED_ANY_WRITER
					   : SHARED_DELETED | SHARED_MAPPED | SHARED_PIPE;
	struct err e = {0};
	const int r =
		shared_files_check(l->job->init, l->snapshot, kinds | SHARED_READ_MAPPING, &e);

	if (r != -EBUSY)
		return r;
	look_report(l, RESOURCE_SHARED_FILE, NULL, e.text);
	return 0;
}

static int check_holdings(struct look *l)
{
	int r = check_processes(l);

	if (r == 0 && look_wants_any(l, RESOURCE_NODE_ADDRESS, RESOURCE_NAMELESS_LISTENER))
		r = sockets_check(l);
	if (r == 0 && look_wants(l, RESOURCE_OUTSIDE_PIPE))
		r = ends_check_pipes(l);
	return r == 0 && look_wants(l, RESOURCE_SHARED_FILE) ? check_shared_files(l) : r;
}

/* Its relatives may open that pipe at any moment, and would not find it on another node. */
static void check_family_pipe(struct look *l)
{
	if (look_wants(l, RESOURCE_FAMILY_PIPE) && !l->result->count &&
	    l->job->is_automatic_child && l->job->is_at_home &&
	    shared_files_has_named_pipe(l->snapshot))
		look_report(l, RESOURCE_FAMILY_PIPE, NULL, NULL);
}

static int check_job(struct look *l)
{
	int r = l->verdict == REFUSES ? processes_read_init(l) : 0;

	if (r == 0 && look_wants_any(l, RESOURCE_LOST_SESSION, RESOURCE_LOST_GROUP))
		r = sessions_check(l);
	if (r < 0)
		return r;
	/* Such a family is often large, and the descriptors of all its members would take long. */
	if (l->result->count)
		return 0;
	check_clients(l);
	check_numbered_files(l);
	r = check_holdings(l);
	if (r < 0)
		return r;
	files_check_lent(l);
	check_family_pipe(l);
	home_ties_check(l);
	if (look_wants(l, RESOURCE_LARGE_IMAGE) && !look_is_done(l))
		processes_check_image_size(l);
	return 0;
}

int movable_find(struct movable *ret, const struct movable_job *job, struct snapshot *s,
		 enum resource_verdict verdict)
{
	struct movable m = {0};
	struct look l = {.job = job, .snapshot = s, .verdict = verdict, .result = &m};
	int r = check_job(&l);

	mount_table_done(&l.mounts);
	held_ends_done(&l.terminals);
	if (r == 0)
		r = l.has_lost_reason || l.terminals.error ? -ENOMEM : snapshot_error(s);
	if (r < 0)
		movable_done(&m);
	else
		*ret = m;
	return r;
}

int movable_check(struct movable *ret, pid_t init, const char *cgroup, const ino_t *stdio_inodes,
		  size_t stdio_count)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take(cgroup);
	const struct movable_job job = {.purpose = PURPOSE_MOVE,
					.may_renumber = true,
					.init = init,
					.cgroup = cgroup,
					.stdio = stdio_inodes,
					.stdio_count = stdio_count};

	return movable_find(ret, &job, s, REFUSES);
}

void movable_done(struct movable *m)
{
	look_clear(m);
}
