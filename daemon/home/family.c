/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Admits roots and children, and counts the processes that stay in a root; see family.h. */
#include "daemon/home/family.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/home/jobs.h"
#include "daemon/home/start/spec.h"
#include "job/container/job_spec.h"

/* Each takes a descriptor. A node with more of them is full in any case. */
#define STAYERS_MAX 1024

static struct stayer {
	uint64_t root; /* or the child in which it runs */
	struct process process;
	struct ev_io ended;
	struct stayer *prev, *next;
} *stayers;

static struct job *find_root(struct mosixd *d, uint64_t member)
{
	struct job *j = jobs_find(d, member);

	return j && j->spec->parent ? jobs_find(d, j->spec->parent) : j;
}

uint64_t family_root_of(struct mosixd *d, uint64_t member)
{
	const struct job *j = jobs_find(d, member);

	if (!j)
		return 0;
	return j->spec->parent ? j->spec->parent : j->id;
}

static int check_member(const Mosix__JobStart *m, struct err *e)
{
	const Mosix__JobSpec *s = m->spec;
	bool is_valid = !s->split && s->n_file_fds <= STDIO_PIPES_MAX &&
			s->n_append_fds <= s->n_file_fds && s->n_file_inodes <= s->n_file_fds &&
			s->n_send <= (s->spread ? JOB_SEND_MAX : 0) &&
			!(s->automatic && (!s->parent || s->spread || m->untethered));

	for (size_t i = 0; is_valid && i < s->n_send; i++)
		is_valid = strlen(s->send[i]) <= NAME_MAX;
	if (!is_valid)
		return err_set(e, -EINVAL, "The job's options for --spread are not valid");
	if (!s->spread && !s->parent)
		return 0;
	if (s->network)
		return err_set(e, -ENOTSUP,
			       "A job under --spread cannot have its own network, because the "
			       "processes of a family share that of their home");
	if (s->parent && (s->checkpoint_every || s->restore_file))
		return err_set(
			e, -ENOTSUP,
			"a job inside one with --spread cannot be saved or restored by itself; "
			"start it with --detach");
	return 0;
}

/* Leaves @s only those of its nodes that @root has too. */
static int narrow_nodes(Mosix__JobSpec *s, const Mosix__JobSpec *root, struct err *e)
{
	_cleanup_free_ uint32_t *both = NULL;
	size_t count = 0;

	if (!root->n_allowed)
		return 0;
	both = calloc(root->n_allowed, sizeof(*both));
	if (!both)
		return err_sys(e, -ENOMEM, "Cannot describe the job");
	for (size_t i = 0; i < root->n_allowed; i++)
		if (job_spec_allows(s, root->allowed[i]))
			both[count++] = root->allowed[i];
	if (!count)
		return err_set(e, -EINVAL,
			       "Job %s, which starts this one, may use none of these nodes",
			       jobid_str(root->job).s);
	free(s->allowed);
	s->allowed = steal_ptr(both);
	s->n_allowed = count;
	return 0;
}

static int inherit(Mosix__JobSpec *s, const Mosix__JobSpec *root, struct err *e)
{
	/* Like a daemon, a detached job outlives the one that has started it. */
	s->has_parent = !s->detach;
	s->parent = s->detach ? 0 : root->job;
	/* A recovery of the root needs the leases of its children. */
	if (s->parent) {
		s->has_recover = s->recover = root->recover;
		s->has_roll_back = s->roll_back = root->roll_back;
		s->has_overwrite = s->overwrite = root->overwrite;
		s->has_keep_files = root->has_keep_files;
		s->keep_files = root->keep_files;
	}
	s->has_any_kind = s->any_kind = s->any_kind || root->any_kind;
	s->has_any_cpu = s->any_cpu = s->any_cpu || root->any_cpu;
	s->has_renumber_files = s->renumber_files = s->renumber_files || root->renumber_files;
	s->home_numbers = s->home_numbers && root->home_numbers;
	if (root->job_class) {
		s->has_job_class = true;
		s->job_class = root->job_class;
	}
	if (!s->memory_hint) {
		s->has_memory_hint = root->has_memory_hint;
		s->memory_hint = root->memory_hint;
	}
	if (!s->cpu_bound && !s->io_bound) {
		s->has_cpu_bound = s->cpu_bound = root->cpu_bound;
		s->has_io_bound = s->io_bound = root->io_bound;
	}
	return narrow_nodes(s, root, e);
}

/* A child needs those of --send when it spreads in turn. It has none of its own. */
static int copy_patterns(Mosix__JobSpec *s, const Mosix__JobSpec *root, struct err *e)
{
	s->send = root->n_send ? (char **)calloc(root->n_send, sizeof(*s->send)) : NULL;
	while (s->send && s->n_send < root->n_send &&
	       (s->send[s->n_send] = strdup(root->send[s->n_send])))
		s->n_send++;
	return s->n_send < root->n_send ? err_sys(e, -ENOMEM, "Cannot describe the job") : 0;
}

int family_admit(const struct client *c, Mosix__JobStart *m, struct err *e)
{
	const struct job *root = find_root(c->d, c->inside);
	Mosix__JobSpec *s = m->spec;
	int r = 0;

	s->has_parent = s->has_host = false;
	s->parent = s->host = 0;
	if (c->inside && (!root || root->life.is_killed || job_has_ended(root)))
		return err_set(e, -ESRCH, "The job that starts this one is ending");
	if (root && root->spec->spread && c->caller && !s->detach)
		return err_set(e, -ENOTSUP,
			       "this command runs inside a job that cannot come home, which can "
			       "start only detached jobs; use --detach and mosixctl wait");
	if (root && !root->spec->spread && !s->detach)
		return err_set(
			e, -ENOTSUP,
			"this command runs inside a job, which can start only detached jobs; "
			"use --detach and mosixctl wait, or start that job with 'mosix-run "
			"--spread'");
	if (root && !root->spec->home_dev)
		s->home_dev = false;
	if (root && root->spec->spread)
		r = inherit(s, root->spec, e);
	if (s->parent && s->parent != c->inside) {
		s->has_host = true;
		s->host = c->inside;
	}
	if (s->spread)
		s->has_home_only = s->home_only = true;
	s->user_placed &= !s->automatic;
	m->shared_network |= s->spread || s->parent;
	if (r == 0)
		r = check_member(m, e);
	return r == 0 && root && s->automatic ? copy_patterns(s, root->spec, e) : r;
}

int family_readmit(const struct job *root, Mosix__JobSpec *s, struct err *e)
{
	s->home = root->spec->home;
	s->has_same_output = true;
	s->same_output |= root->spec->same_output;
	s->has_former_job = root->spec->has_former_job && jobid_home(s->job) != s->home;
	s->former_job = s->has_former_job ? s->job : 0;
	s->n_allowed = 0;
	return inherit(s, root->spec, e);
}

uint64_t family_host_of(const Mosix__JobSpec *child)
{
	return child->host ? child->host : child->parent;
}

bool family_has_children(const struct job *root)
{
	for (const struct job *j = jobs_first(root->d); j; j = j->hh.next)
		if (j->spec->parent == root->id && !job_has_ended(j))
			return true;
	return false;
}

struct job *family_find_pid(struct mosixd *d, uint64_t inside, pid_t pid)
{
	const struct job *root = find_root(d, inside);

	for (struct job *j = root ? jobs_first(d) : NULL; j; j = j->hh.next)
		if ((j == root || j->spec->parent == root->id) && j->spec->pid == (uint32_t)pid &&
		    !job_has_ended(j))
			return j;
	return NULL;
}

void family_note_end(const struct job *j)
{
	struct job *root = jobs_find(j->d, j->spec->parent);

	if (!root)
		return;
	root->usage.earlier_cpu_usec += j->usage.earlier_cpu_usec + j->usage.cpu_usec;
	root->usage.earlier_net_bytes += j->usage.earlier_net_bytes + j->usage.net_bytes;
}

/* ------------------------------------------------------------------------------- stayers */

static void forget_stayer(struct ev_loop *loop, struct stayer *s)
{
	ev_io_stop(loop, &s->ended);
	process_close(&s->process);
	DL_DELETE(stayers, s);
	free(s);
}

static void on_stayer_ended(struct ev_loop *loop, struct ev_io *w, int revents)
{
	forget_stayer(loop, w->data);
}

void family_add_stayer(const struct client *c)
{
	const struct job *root = jobs_find(c->d, c->inside);
	unsigned int count = 0;
	struct stayer *s;

	DL_FOREACH (stayers, s)
		if (s->process.pid == c->process.pid || ++count == STAYERS_MAX)
			return;
	s = root ? calloc(1, sizeof(*s)) : NULL;
	if (!s || process_copy(&s->process, &c->process) < 0) {
		free(s);
		return;
	}
	s->root = root->id;
	reader_start(c->d->loop, &s->ended, on_stayer_ended, s, s->process.pidfd);
	DL_APPEND(stayers, s);
}

void family_drop_stayer(struct mosixd *d, pid_t pid)
{
	struct stayer *s;

	DL_SEARCH_SCALAR(stayers, s, process.pid, pid);
	if (s)
		forget_stayer(d->loop, s);
}

unsigned int family_count_stayers(uint64_t root)
{
	const struct stayer *s;
	unsigned int count = 0;

	DL_FOREACH (stayers, s)
		count += s->root == root;
	return count;
}

void family_on_job_dropped(struct job *j)
{
	struct stayer *s, *next;

	DL_FOREACH_SAFE (stayers, s, next)
		if (s->root == j->id)
			forget_stayer(j->d->loop, s);
}
