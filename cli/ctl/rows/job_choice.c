/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the jobs that a command is about; see job_choice.h. */
#include "cli/ctl/rows/job_choice.h"

#include <fnmatch.h>
#include <limits.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/node_list.h"
#include "cli/base/waiting_jobs.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/job_tree.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/number.h"
#include "common/system/cgroup.h"

#define TARGETS_MAX 8000 /* in one request */

Mosix__Request job_choice_request(const struct ctl *ctl)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_PS);

	q.has_all = true;
	q.all = ctl->all || ctl->user;
	q.has_tree = q.tree = ctl->tree;
	return q;
}

int64_t job_choice_find_uid(const char *user)
{
	/* cppcheck-suppress getpwnamCalled ; mosixctl has one thread */
	const struct passwd *pw = getpwnam(user);

	return pw ? pw->pw_uid : number_parse(user, 0, UINT32_MAX);
}

static bool is_match(const struct ctl *ctl, int64_t uid, const Mosix__JobRow *row)
{
	return (!ctl->waiting || job_is_waiting(row)) && (!ctl->user || row->uid == uid) &&
	       (!ctl->name || fnmatch(ctl->name, row->name ? row->name : "", 0) == 0);
}

int job_choice_filter(const struct ctl *ctl, Mosix__Reply *ps)
{
	const int64_t uid = ctl->user ? job_choice_find_uid(ctl->user) : geteuid();
	size_t kept = 0;

	if (uid < 0)
		return ctl_usage("there is no user '%s'", ctl->user);
	if (geteuid() != 0 && geteuid() != uid)
		return ctl_error("only root can see the jobs of other users");
	for (size_t i = 0; i < ps->n_jobs; i++) {
		if (is_match(ctl, uid, ps->jobs[i]))
			ps->jobs[kept++] = ps->jobs[i];
		else
			msg_free(ps->jobs[i]);
	}
	ps->n_jobs = kept;
	return 0;
}

static bool is_named(const struct ctl *ctl, const Mosix__JobRow *row)
{
	for (int i = 0; i < ctl->argc; i++) {
		Mosix__Request q = MOSIX__REQUEST__INIT;

		if (ctl_parse_job(ctl->argv[i], &q) == 0 &&
		    (ctl_is_job(row, &q) ||
		     (q.has_job && !q.has_task_index && job_tree_root(row) == q.job)))
			return true;
	}
	return !ctl->argc;
}

int job_choice_filter_named(const struct ctl *ctl, Mosix__Reply *ps)
{
	int r = job_choice_filter(ctl, ps);
	size_t kept = 0;

	for (int i = 0; !r && i < ctl->argc; i++) {
		Mosix__Request q = MOSIX__REQUEST__INIT;

		r = ctl_parse_job(ctl->argv[i], &q);
		if (!r && !ctl_find_job(ps, &q))
			r = ctl_error(
				"job %s is not in this list; try --cluster, --tree, --all or %s",
				ctl->argv[i], ctl->ended ? "without --ended" : "--ended");
	}
	if (r)
		return r;
	for (size_t i = 0; i < ps->n_jobs; i++) {
		if (is_named(ctl, ps->jobs[i]))
			ps->jobs[kept++] = ps->jobs[i];
		else
			msg_free(ps->jobs[i]);
	}
	ps->n_jobs = kept;
	job_tree_fold(ps, ctl->tree || ctl->argc);
	return 0;
}

static uint64_t find_own_job(void)
{
	char group[PATH_MAX];
	const char *rest = NULL;
	uint64_t job;
	uint32_t gen;

	if (cgroup_name_of(getpid(), group, sizeof(group)) == 0)
		rest = strstr(group, "/jobs/");
	return rest && jobid_from_group(rest + strlen("/jobs/"), &job, &gen) ? job : 0;
}

static void find_own_roots(struct job_choice *c, const Mosix__Reply *ps)
{
	for (size_t k = 1; k < ARRAY_SIZE(c->own); k++)
		for (size_t i = 0; i < ps->n_jobs; i++)
			if (ps->jobs[i]->job == c->own[k - 1])
				c->own[k] = job_tree_root(ps->jobs[i]);
}

/* Without the list, the command still knows its own job. */
static void ask_for_own_roots(struct job_choice *c, struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *ps = NULL;
	const Mosix__Request q = job_choice_request(ctl);

	if (ctl_ask_jobs(ctl, &q, &ps) == 0)
		find_own_roots(c, ps);
}

static int find_matches(struct job_choice *c, struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL, *ps = NULL;
	const Mosix__Request q = job_choice_request(ctl);
	const Mosix__NodeRow *self;
	int r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);

	if (!r)
		r = ctl_ask_jobs(ctl, &q, &ps);
	if (r)
		return r;
	find_own_roots(c, ps);
	r = job_choice_filter(ctl, ps);
	if (r)
		return r;
	c->matches = calloc(ps->n_jobs + 1, sizeof(*c->matches));
	if (!c->matches)
		return ctl_error("out of memory");
	/* Guests do not count: chance decides which jobs of other homes run here. */
	self = node_find_self(nodes);
	if (!ctl->waiting)
		job_tree_fold(ps, false);
	for (size_t i = 0; self && i < ps->n_jobs; i++)
		if (ps->jobs[i]->home == self->node)
			/* NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): count starts at 0 */
			c->matches[c->count++] = jobid_str(ps->jobs[i]->job);
	return 0;
}

int job_choice_init(struct job_choice *c, struct ctl *ctl, const char *name)
{
	const bool has_options = ctl->waiting || ctl->name || ctl->user;
	Mosix__Request q = MOSIX__REQUEST__INIT;
	int r = 0;

	c->own[0] = find_own_job();
	if (has_options && ctl->argc)
		return ctl_usage("%s takes no job numbers with --waiting, --name or --user", name);
	if (has_options)
		return find_matches(c, ctl);
	if (!ctl->argc)
		return ctl_usage("%s needs a job or process number", name);
	for (int i = 0; i < ctl->argc && !r; i++)
		r = ctl_parse_job(ctl->argv[i], &q);
	if (!r && c->own[0] && ctl->argc > 1)
		ask_for_own_roots(c, ctl);
	c->arguments = ctl->argv;
	c->count = (size_t)ctl->argc;
	return r;
}

void job_choice_done(struct job_choice *c)
{
	free(c->matches);
	free(c->signalled);
}

const char *job_choice_at(const struct job_choice *c, size_t index)
{
	return c->arguments ? c->arguments[index] : c->matches[index].s;
}

/* Returns the job's number or a PID, as in Request.targets. */
static uint64_t target_at(const struct job_choice *c, size_t index)
{
	Mosix__Request q = MOSIX__REQUEST__INIT;

	(void)ctl_parse_job(job_choice_at(c, index), &q);
	if (q.has_task_index)
		return 0;
	return q.has_job ? q.job : (uint64_t)q.pid;
}

bool job_choice_is_own(const struct job_choice *c, size_t index)
{
	const uint64_t target = target_at(c, index);

	for (size_t k = 0; target && k < ARRAY_SIZE(c->own); k++)
		if (c->own[k] == target)
			return true;
	return false;
}

static void signal_at_home(struct job_choice *c, struct ctl *ctl, Mosix__Request q)
{
	const uint32_t home = jobid_home(q.targets[0]);
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	char number[16];
	struct err e;

	snprintf(number, sizeof(number), "%u", home);
	q.node = home ? number : NULL;
	/* The requests for the single jobs report any failure. */
	if (client_ask(ctl->chan, &q, NULL, NULL, &m, &e) < 0)
		return;
	for (size_t i = 0; i < m->n_targets && i < q.n_targets; i++)
		c->signalled[c->signalled_count++] = m->targets[i];
}

void job_choice_signal_waiting(struct job_choice *c, struct ctl *ctl, uint32_t signal)
{
	_cleanup_free_ uint64_t *targets = calloc(c->count, sizeof(*targets));
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_SIGNAL_WAITING);

	c->signalled = calloc(c->count, sizeof(*c->signalled));
	if (!targets || !c->signalled)
		return;
	for (size_t i = 0; i < c->count; i++)
		targets[i] = target_at(c, i);
	qsort(targets, c->count, sizeof(*targets), jobid_compare);
	q.has_signal = true;
	q.signal = signal;
	/* The latest jobs come first, because they are the ones that may move up. */
	for (size_t end = c->count, first; end; end = first) {
		first = end - 1;
		while (first && end - first < TARGETS_MAX &&
		       jobid_home(targets[first - 1]) == jobid_home(targets[first]))
			first--;
		q.targets = targets + first;
		q.n_targets = end - first;
		signal_at_home(c, ctl, q);
	}
	qsort(c->signalled, c->signalled_count, sizeof(*c->signalled), jobid_compare);
}

bool job_choice_was_signalled(const struct job_choice *c, size_t index)
{
	const uint64_t target = target_at(c, index);

	return c->signalled_count &&
	       bsearch(&target, c->signalled, c->signalled_count, sizeof(target), jobid_compare);
}
