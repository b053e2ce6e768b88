/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prepares criu and the worker for a borrowed process; see borrowed.h. */
#include "job/guest/family/borrowed.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/preload/environment.h"
#include "ckpt/process/family_helpers.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"
#include "job/container/descriptor_spec.h"
#include "job/container/job_spec.h"
#include "job/split/plan.h"
#include "job/watcher/host_ties.h"
#include "job/watcher/likeness.h"

/* Both ends give the pipe of stream n the unlikely inode number FIRST_PIPE + n. */
#define FIRST_PIPE 0xffffff00u

bool borrowed_is_same_process(pid_t pid, uint64_t start)
{
	struct proc_stat st;

	return proc_stat(pid, &st) == 0 && st.start == start;
}

int borrowed_make_dir(const struct job_copy *c, uint32_t pid, struct err *e)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/ext" INIT_SPLIT_DIR, c->container.dir, pid);
	return mkdir(path, 0755) < 0 ? err_sys(e, -errno, "cannot create %s", path) : 0;
}

/* A criu that has died leaves its mount point. */
void borrowed_remove_dir(const struct job_copy *c, uint32_t pid)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/ext" INIT_SPLIT_DIR "/proc.crtools", c->container.dir,
		 pid);
	(void)rmdir(path);
	(void)rmdir(dirname(path));
}

static int tell_criu(const struct job_copy *c)
{
	const Mosix__Split *s = c->spec->split;
	const int placeholder = proc_first_child(c->init);
	char text[GRAFT_ENV_MAX];
	size_t len;

	if (placeholder < 0)
		return placeholder;
	len = (size_t)snprintf(text, sizeof(text), "%d %d %d", s->pid,
			       placeholder ? placeholder : c->init, c->init);
	for (size_t i = 0; i < s->n_semaphores && i < FAR_SEMAPHORES_MAX; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, " %" PRIu64,
					s->semaphores[i]);
	return setenv(GRAFT_ENV, text, true) < 0 ? -errno : 0;
}

static bool is_in_root(const Mosix__Split *s, pid_t pid)
{
	const ino_t namespace = tasks_namespace(pid, "pid");

	return namespace && namespace == tasks_namespace(s->root_init, "pid");
}

/* Later ones are born in the cgroup. One that we miss keeps the tree from being as planned. */
static void borrow_descendants(const struct job_copy *c)
{
	struct proc_stat st;
	struct tree t;

	if (!tree_list(c->spec->split->pid, &t))
		return;
	for (size_t i = 1; i < t.count; i++)
		if (proc_stat(t.pids[i], &st) == 0 && tree_has(&t, st.parent) &&
		    is_in_root(c->spec->split, t.pids[i]))
			(void)cgroup_enter(c->cgroup, t.pids[i]);
}

int borrowed_begin(const struct job_copy *c, struct stdio *stdio, struct err *e)
{
	const Mosix__Split *s = c->spec->split;
	int r = tell_criu(c);

	for (unsigned int i = 0; i < LINK_STREAM_END; i++)
		if (stdio_has_pipe(stdio, i))
			snprintf(stdio->pipe_keys[i], STDIO_KEY_MAX, "pipe:[%u]", FIRST_PIPE + i);
	snprintf(stdio->tty_key, STDIO_KEY_MAX, "%s", s->tty_key ? s->tty_key : "");
	if (r == 0 && !borrowed_is_same_process(s->pid, s->start))
		r = -ESRCH;
	if (r == 0)
		r = cgroup_enter(c->cgroup, s->pid);
	if (r == 0 && s->is_tree)
		borrow_descendants(c);
	return r < 0 ? err_sys(e, r, "cannot borrow process %u", c->spec->pid) : 0;
}

static bool read_ties(const Mosix__JobSpec *spec, pid_t pid, struct ties *ret)
{
	return is_in_root(spec->split, pid) && !family_helper_is_deputy(pid) &&
	       likeness_is_ordinary(pid, spec->split->root_init, spec->uid) &&
	       ties_read(pid, spec->split->tty_device, spec->renumber_files, spec->home_numbers,
			 ret) &&
	       !ret->is_in_library &&
	       !(spec->host &&
		 host_ties_of_process(pid, spec->split->pid, spec->file_fds, spec->n_file_fds));
}

/* True if the copy consists of @t, its init and its placeholder. */
static bool is_whole_copy(const struct job_copy *c, const struct tree *t)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(c->cgroup, &pids);
	int found = 0;

	for (int i = 0; i < count; i++)
		found += tree_has(t, pids[i]);
	return found == (int)t->count && count == found + 1 + job_spec_has_placeholder(c->spec);
}

/* True if the process takes a descriptor along because nobody else had it. */
static bool has_private(const Mosix__JobSpec *spec, const struct ties *t)
{
	for (const struct tied_fd *fd = t->fds; fd < t->fds + t->fd_count; fd++)
		if (fd->kind != TIED_NOTHING && fd->kind != TIED_TERMINAL &&
		    descriptor_spec_stream_of(spec, (uint32_t)fd->number) == LINK_CONTROL)
			return true;
	return false;
}

/* Processes keep making pipes and temporary files. A new plan shows whether those matter. */
static bool has_same_plan(const Mosix__JobSpec *spec, const struct ties *t, uint64_t digest,
			  const pid_t *family, size_t count)
{
	struct ties descendant;
	struct plan plan;

	if (!plan_make(&plan, spec->split->pid, t, family, count) ||
	    plan_digest(&plan, t) != digest)
		return false;
	for (size_t i = 1; i < t->tree.count; i++)
		if (!read_ties(spec, t->tree.pids[i], &descendant) ||
		    !plan_admits(t, &descendant, family, count))
			return false;
	return true;
}

bool borrowed_is_as_planned(const struct job_copy *c)
{
	const Mosix__JobSpec *spec = c->spec;
	_cleanup_free_ char *cgroup = strdup(c->cgroup);
	_cleanup_free_ pid_t *family = NULL;
	int not_lent;
	const int count = cgroup ? tree_list_family(dirname(cgroup), &family, &not_lent) : -ENOMEM;
	struct ties t;

	if (count < 0 || !read_ties(spec, spec->split->pid, &t) || !is_whole_copy(c, &t.tree))
		return false;
	if (spec->split->is_tree)
		return has_same_plan(spec, &t, spec->split->digest, family, (size_t)count);
	if (t.tree.count != 1)
		return false;
	/* This spares a look at all descriptors of the family. */
	if (ties_digest(&t, spec->file_fds, spec->n_file_fds, false) == spec->split->digest &&
	    !has_private(spec, &t) && !plan_is_read_by_outsider(spec, &t, family, (size_t)count))
		return true;
	return has_same_plan(spec, &t, spec->split->plan_digest, family, (size_t)count);
}

/* The deputy cannot look for them itself: one may be killed before it becomes a proxy. */
int borrowed_tell_descendants(const struct job_copy *c, struct streams *s)
{
	struct tree t;
	int r = tree_list(c->spec->split->pid, &t) ? 0 : -ESRCH;
	pid_t inner;

	for (size_t i = 1; r == 0 && i < t.count; i++) {
		r = proc_ns_pid(t.pids[i], &inner);
		if (r == 0)
			r = streams_tell_descendant(s, (uint32_t)inner);
	}
	return r;
}

static int has_signal(void *arg, pid_t pid, pid_t tid)
{
	_cleanup_free_ char *status = NULL;

	return proc_read(tid, "status", &status) < 0 || number_after(status, "\nSigPnd:", 16) ||
	       number_after(status, "\nShdPnd:", 16);
}

bool borrowed_has_signal(const struct job_copy *c)
{
	struct tree t;
	bool found = !tree_list(c->spec->split->pid, &t);

	for (size_t i = 0; i < t.count && !found; i++)
		found = tasks_each_thread_of(t.pids[i], has_signal, NULL);
	return found;
}

size_t borrowed_list_lent(const struct job_copy *c, const struct lent_file **ret)
{
	static struct lent_file files[LENT_MAX];
	const Mosix__JobSpec *spec = c->spec;
	const pid_t pid = spec->split->pid;
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(&pid, 1);
	size_t count = 0;

	for (struct holding *h = nullptr;
	     count < LENT_MAX && snapshot_next(s, HOLDS_DESCRIPTOR, &h);) {
		const unsigned int stream = descriptor_spec_stream_of(spec, (uint32_t)h->number);
		struct statx st;

		if (!descriptor_spec_stream(spec, stream).kind.is_relayed ||
		    !holding_stat(h, &st) || !holding_is_on_foreign_mount(h))
			continue;
		files[count] = lent_file_from(&st);
		files[count].pipe = FIRST_PIPE + stream;
		files[count].deputy = pid;
		files[count++].number = h->number;
	}
	*ret = files;
	return count;
}

static void replace(Worker__Graft *g, const Mosix__JobSpec *spec, uint32_t fd)
{
	const unsigned int stream = descriptor_spec_stream_of(spec, fd);

	if (stream == LINK_CONTROL)
		return;
	g->fds[g->n_fds++] = fd;
	g->pipes[g->n_pipes++] = FIRST_PIPE + stream;
}

Worker__Graft *borrowed_graft(const struct job_copy *c)
{
	static uint32_t fds[3 + INIT_DESCRIPTORS_MAX], pipes[3 + INIT_DESCRIPTORS_MAX];
	static Worker__Graft g;
	const Mosix__JobSpec *spec = c->spec;

	if (!spec->split || c->gen != 2)
		return NULL;
	worker__graft__init(&g);
	g.has_pid = g.has_group = g.has_foreground = g.has_library = true;
	g.pid = spec->pid;
	g.group = spec->follows_group && job_spec_has_placeholder(spec) ? spec->parent_pid
									: spec->pid;
	g.foreground = spec->background ? 1 : g.group;
	g.library = spec->split->library;
	g.semaphores = spec->split->semaphores;
	g.n_semaphores = spec->split->n_semaphores;
	g.fds = fds;
	g.pipes = pipes;
	for (uint32_t fd = 0; fd < 3; fd++)
		replace(&g, spec, fd);
	for (size_t i = 0; i < spec->n_descriptors && i < INIT_DESCRIPTORS_MAX; i++)
		replace(&g, spec, spec->descriptors[i]->number);
	return &g;
}
