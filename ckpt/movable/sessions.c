/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A process can only inherit a session or found one. criu forks each process from its
 * parent, before or after that parent founds its own session, and has a way of its own only for
 * orphans that the job's pid 1 has adopted. So it fails on some orphans that a subreaper has
 * adopted, and on some children of clone(CLONE_PARENT).
 */
#include "ckpt/movable/sessions.h"

#include <stdlib.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/system/proc.h"

/* All numbers are those of this node. */
struct member {
	pid_t pid, parent, session, group;
	pid_t born_in; /* the session that it must pass on before it founds its own; 0 = any */
};

struct family {
	struct member *list; /* sorted by pid, once it is complete */
	size_t count, capacity;
	pid_t parent; /* of the members that are being added */
};

static void family_done(struct family *f)
{
	free(f->list);
}

static int add_member(void *arg, pid_t pid)
{
	struct family *f = arg;
	const struct member m = {pid, f->parent, getsid(pid), getpgid(pid), 0};

	if (m.session < 0 || m.group < 0)
		return 0; /* it has exited */
	return ARRAY_APPEND(f->list, f->capacity, f->count, m);
}

static int add_children(void *arg, pid_t pid, pid_t tid)
{
	struct family *f = arg;
	int r;

	f->parent = pid;
	r = proc_each_child(tid, add_member, f);
	return r == -ESRCH ? 0 : r;
}

static int compare_pids(const void *a, const void *b)
{
	const struct member *x = a, *y = b;

	return (x->pid > y->pid) - (x->pid < y->pid);
}

/* Walks down from @init, because the cgroup does not list zombies. */
static int family_read(struct family *f, pid_t init)
{
	int r = add_member(f, init);

	for (size_t i = 0; r == 0 && i < f->count; i++)
		r = tasks_each_thread_of(f->list[i].pid, add_children, f);
	if (f->count)
		qsort(f->list, f->count, sizeof(*f->list), compare_pids);
	return r;
}

static struct member *find(const struct family *f, pid_t pid)
{
	const struct member key = {.pid = pid};

	return bsearch(&key, f->list, f->count, sizeof(key), compare_pids);
}

/* True if the session of @m can come down to it from the session's leader. */
static bool claim_session(const struct family *f, const struct member *m, const struct member *init)
{
	struct member *a = find(f, m->parent);

	if (m->session == m->pid || !a || a == init || a->session == m->session)
		return true;
	/* The count ends a circle, which a pid that was reused during the walk could close. */
	for (size_t i = 0; a && i < f->count; i++, a = find(f, a->parent)) {
		if (a->pid == m->session || a == init)
			return a->session == m->session;
		if (a->session == m->session && a->parent == init->pid)
			return find(f, m->session) || m->session == init->session;
		if (a->session != m->session && a->session != a->pid)
			return false;
		if (a->born_in && a->born_in != m->session)
			return false;
		a->born_in = m->session;
	}
	return true;
}

/* criu would wait for ever for such a leader to found the group. */
static bool has_lost_leader(const struct family *f, const struct member *m)
{
	const struct member *leader = find(f, m->group);

	return leader && leader->group != m->group;
}

int sessions_check(struct look *l)
{
	_cleanup_(family_done) struct family f = {0};
	const int r = family_read(&f, l->job->init);
	const struct member *init = f.count ? find(&f, l->job->init) : NULL;

	for (size_t i = 0; r == 0 && init && i < f.count; i++) {
		const struct member *m = &f.list[i];

		if (!claim_session(&f, m, init))
			look_report_process(l, RESOURCE_LOST_SESSION, m->pid, NULL);
		else if (has_lost_leader(&f, m))
			look_report_process(l, RESOURCE_LOST_GROUP, m->pid, NULL);
	}
	return r;
}
