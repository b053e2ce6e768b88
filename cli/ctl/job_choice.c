/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the jobs that a command is about; see job_choice.h. */
#include "cli/ctl/job_choice.h"

#include <fnmatch.h>
#include <pwd.h>
#include <unistd.h>

#include "cli/ctl/waiting_jobs.h"
#include "cli/node_list.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/number.h"

Mosix__Request job_choice_request(const struct ctl *ctl)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_PS);

	q.has_all = true;
	q.all = ctl->all || ctl->user;
	q.has_tree = q.tree = ctl->tree;
	return q;
}

static int64_t find_uid(const char *user)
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
	const int64_t uid = ctl->user ? find_uid(ctl->user) : geteuid();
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

static int find_matches(struct job_choice *c, struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL, *ps = NULL;
	const Mosix__Request q = job_choice_request(ctl);
	const Mosix__NodeRow *self;
	int r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);

	if (!r)
		r = ctl_ask_jobs(ctl, &q, &ps);
	if (!r)
		r = job_choice_filter(ctl, ps);
	if (r)
		return r;
	c->matches = calloc(ps->n_jobs + 1, sizeof(*c->matches));
	if (!c->matches)
		return ctl_error("out of memory");
	/* Guests do not count: chance decides which jobs of other homes run here. */
	self = node_find_self(nodes);
	for (size_t i = 0; self && i < ps->n_jobs; i++)
		if (ps->jobs[i]->home == self->node)
			c->matches[c->count++] = jobid_str(ps->jobs[i]->job);
	return 0;
}

int job_choice_init(struct job_choice *c, struct ctl *ctl, const char *name)
{
	const bool has_options = ctl->waiting || ctl->name || ctl->user;
	Mosix__Request q = MOSIX__REQUEST__INIT;
	int r = 0;

	if (has_options && ctl->argc)
		return ctl_usage("%s takes no job numbers with --waiting, --name or --user", name);
	if (has_options)
		return find_matches(c, ctl);
	if (!ctl->argc)
		return ctl_usage("%s needs a job or process number", name);
	for (int i = 0; i < ctl->argc && !r; i++)
		r = ctl_parse_job(ctl->argv[i], &q);
	c->arguments = ctl->argv;
	c->count = (size_t)ctl->argc;
	return r;
}

void job_choice_done(struct job_choice *c)
{
	free(c->matches);
}

const char *job_choice_at(const struct job_choice *c, size_t index)
{
	return c->arguments ? c->arguments[index] : c->matches[index].s;
}
