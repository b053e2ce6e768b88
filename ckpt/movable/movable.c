/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes a search through the job, in the order in which the reasons take precedence; see movable.h.
 * Sockets and pipes come after all processes, because their other ends may belong to any of them.
 */
#include "ckpt/movable/movable.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/files/shared_files.h"
#include "ckpt/files/stat_shim.h"
#include "ckpt/movable/databases.h"
#include "ckpt/movable/descriptors.h"
#include "ckpt/movable/ends.h"
#include "ckpt/movable/files.h"
#include "ckpt/movable/fortran_files.h"
#include "ckpt/movable/locks.h"
#include "ckpt/movable/processes.h"
#include "ckpt/movable/sessions.h"
#include "ckpt/movable/sockets.h"
#include "common/fail_point.h"
#include "common/files/mount_point.h"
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

static bool is_of_home(const struct movable_job *job, const char *name)
{
	const struct engine_mount *found = NULL;

	for (const struct engine_mount *m = job->mounts; m < job->mounts + job->mount_count; m++)
		if (path_is_within(name, m->mountpoint) &&
		    (!found || strlen(m->mountpoint) > strlen(found->mountpoint)))
			found = m;
	return !found || found->of_home;
}

static bool keeps_numbers(const void *movable_job, const struct numbered_file *file)
{
	const struct movable_job *job = movable_job;

	return job->keeps_numbers && is_of_home(job, file->name) && stat_shim_suits(file->pid);
}

/* Returns 0 or a negative errno. For a veto, a file that cannot be read counts as a database. */
static int check_databases(struct look *l)
{
	struct err e;
	int r;

	if (!look_wants(l, RESOURCE_DATABASE) || l->job->may_renumber || look_is_done(l) ||
	    (l->verdict == REFUSES && !TEST_NUMBER("node/finds-databases", 1)))
		return 0;
	r = databases_check(l->snapshot, keeps_numbers, l->job, &e);
	if (r == 0 || (r != -EBUSY && l->verdict != VETOES))
		return r;
	look_report(l, RESOURCE_DATABASE, NULL, e.text);
	return 0;
}

/* Even a job that may renumber its files is warned of them. */
static void check_fortran_files(struct look *l)
{
	struct holding *h;

	if (!look_wants(l, RESOURCE_FORTRAN_FILE) || (l->job->may_renumber && l->verdict == VETOES))
		return;
	h = fortran_files_find(l->snapshot);
	l->result->has_fortran_files = h;
	if (h && !l->job->may_renumber && !l->job->keeps_numbers)
		look_report(l, RESOURCE_FORTRAN_FILE, h, NULL);
}

static bool is_open_for_update(const struct movable_job *job, struct holding *h)
{
	struct statx st;

	return h->number > STDERR_FILENO && holding_access(h) == (R_OK | W_OK) &&
	       holding_stat(h, &st) && S_ISREG(st.stx_mode) && st.stx_nlink && holding_name(h) &&
	       is_of_home(job, holding_name(h));
}

/* Any program may know such a file by its numbers, as SQLite and gfortran do. */
static void check_updated_files(struct look *l)
{
	if (!look_wants(l, RESOURCE_UPDATED_FILE) || l->job->may_renumber ||
	    l->result->has_fortran_files)
		return;
	for (struct job_process *p = NULL; snapshot_next_process(l->snapshot, &p);) {
		struct holding *h = NULL;

		if (l->job->keeps_numbers && stat_shim_suits(process_pid(p)))
			continue;
		while (process_next(p, HOLDS_DESCRIPTOR, &h)) {
			if (!is_open_for_update(l->job, h))
				continue;
			err_set(&l->result->updated, 0, "%.200s", look_name(h));
			text_make_safe(l->result->updated.text);
			look_report(l, RESOURCE_UPDATED_FILE, h, NULL);
			return;
		}
	}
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
		int r = processes_check(l, process_pid(p));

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
	if (!look_wants_any(l, RESOURCE_FAMILY_PIPE, RESOURCE_FAMILY_WORK) || l->result->count ||
	    !l->job->is_automatic_child || !l->job->is_at_home ||
	    !shared_files_has_named_pipe(l->snapshot))
		return;
	look_report(l, RESOURCE_FAMILY_PIPE, NULL, NULL);
	look_report(l, RESOURCE_FAMILY_WORK, NULL, NULL);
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
		return check_databases(l);
	check_clients(l);
	/* A veto names one reason, and a database also has locks and shared memory. */
	if (l->verdict == VETOES)
		(void)check_databases(l);
	check_fortran_files(l);
	check_updated_files(l);
	r = check_holdings(l);
	if (r < 0)
		return r;
	check_family_pipe(l);
	if (look_wants(l, RESOURCE_LARGE_IMAGE) && !look_is_done(l))
		processes_check_image_size(l);
	return l->verdict == VETOES ? 0 : check_databases(l);
}

int movable_find(struct movable *ret, const struct movable_job *job, struct snapshot *s,
		 enum resource_verdict verdict)
{
	struct movable m = {0};
	struct look l = {.job = job, .snapshot = s, .verdict = verdict, .result = &m};
	int r = check_job(&l);

	mount_table_done(&l.mounts);
	if (r == 0)
		r = l.has_lost_reason ? -ENOMEM : snapshot_error(s);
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
