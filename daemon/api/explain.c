/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds the reply to "mosixctl explain" at the job's home. It combines home's knowledge of the job
 * with the report from the node where the job runs.
 */
#include "daemon/api/explain.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "daemon/api/requests.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/decision.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/jobs.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/tied_workers.h"

#define NAMED_MAX 4u

#define LOCKED "It is locked to its node (mosixctl unlock lets it move)."
#define ROOT "It was started with --spread, so it stays at home and only its children move."
#define FROZEN                                                                                   \
	"It is frozen (mosixctl continue lets it run); it moves only on request or for lack of " \
	"memory."

/* Lists the decision that would be made now, then the recorded ones, newest first. */
static size_t add_decisions(const struct job *j, const Mosix__GuestCheckResult *m,
			    Mosix__Decision *list[DECISIONS_KEPT + 1])
{
	struct decision_note *n;
	size_t count = 0;

	if (m->decision)
		list[count++] = m->decision;
	if (!j || !j->decisions)
		return count;
	/* In a utlist list, the head's prev is the tail. */
	for (n = j->decisions->prev; count <= DECISIONS_KEPT; n = n->prev) {
		list[count++] = &n->d;
		if (n == j->decisions)
			break;
	}
	return count;
}

/* Returns true if no other node can ever take the job. @e then has the reason for one of them. */
static bool is_stranded(const struct job *j, struct err *e)
{
	const struct node *at = nodes_find(j->d, j->copy.node);
	bool stranded = false;

	for (const struct node *n = nodes_first(j->d); at && n; n = n->hh.next) {
		if (n == at || !node_is_reachable(n) || !job_spec_allows(j->spec, n->number))
			continue;
		if (compatibility_check(at, n, &j->cpu_features, e) != -ENOTSUP)
			return false;
		stranded = true;
	}
	return stranded;
}

/* Like "n2, n3, n4, n5 and 2 more". */
struct node_names {
	char text[160];
	unsigned int count;
};

static void names_add(struct node_names *names, const struct node *n)
{
	char *more = strstr(names->text, " and ");
	const size_t len = more ? (size_t)(more - names->text) : strlen(names->text);

	if (++names->count > NAMED_MAX)
		snprintf(names->text + len, sizeof(names->text) - len, " and %u more",
			 names->count - NAMED_MAX);
	else
		snprintf(names->text + len, sizeof(names->text) - len, "%s%.32s", len ? ", " : "",
			 node_title(n->d, n->number));
}

static bool is_candidate(const struct job *j, const struct node *n)
{
	return n->number != j->copy.node && node_is_reachable(n) && node_info(n) &&
	       (n->self || job_spec_allows(j->spec, n->number));
}

/* Names the nodes whose CPU does not suit the running job. @e gets the reason for the first. */
static struct node_names find_unsuitable(const struct job *j, struct err *e)
{
	struct node_names names = {0};

	for (const struct node *n = nodes_first(j->d); n; n = n->hh.next) {
		struct cpu there;

		if (!j->cpu_features.flag_count || !is_candidate(j, n))
			continue;
		there = cpu_of_node(node_info(n));
		if (!cpu_is_suitable(&j->cpu_features, &there, node_title(j->d, n->number),
				     names.count ? NULL : e))
			names_add(&names, n);
	}
	return names;
}

static bool describe_unsuitable(const struct job *j, struct err *e)
{
	struct err first = {0};
	const struct node_names names = find_unsuitable(j, &first);

	err_set(e, 0, "It cannot move to %s. %s", names.text, first.text);
	return names.count;
}

/* Names the nodes that would take the running job, but need its user's consent. */
static struct node_names find_other_kinds(const struct job *j)
{
	const struct node *at = nodes_find(j->d, j->copy.node);
	struct node_names names = {0};

	for (const struct node *n = nodes_first(j->d); at && n; n = n->hh.next)
		if (is_candidate(j, n) &&
		    compatibility_lacks_consent(j->spec, &j->cpu_features, n) &&
		    compatibility_check(at, n, &j->cpu_features, NULL) == 0)
			names_add(&names, n);
	return names;
}

static bool describe_other_kinds(const struct job *j, struct err *e)
{
	const struct node_names names = find_other_kinds(j);

	err_set(e, 0,
		"Balancing does not take it to %s, because its results could change on another "
		"kind of CPU (mosixctl migrate does).",
		names.text);
	return names.count;
}

/* Returns true if the job's tether has recently asked for home, and says with which outcome. */
static bool describe_pull(const struct job *j, struct err *e)
{
	const bool at_home = j->copy.node == j->d->config.self;

	if (at_home ? !j->pull.successes : !j->pull.refusals)
		return false;
	err_set(e, 0, at_home ? "It came home because %s." : "It could not come home when %s.",
		j->pull.why);
	return true;
}

/* Says which nodes the children of @root leave out because of their CPUs, if any. */
static void describe_other_cpus(const struct job *root, struct err *e)
{
	const struct node_names other_kinds = find_other_kinds(root);
	struct node_names avoided = {0}, unsuitable;
	struct err first = {0};

	for (struct node *n = nodes_first(root->d); n; n = n->hh.next)
		if (job_spec_cpu_need(root->spec) != CPU_NEED_NOTHING && is_candidate(root, n) &&
		    !compatibility_can_start(n, CPU_NEED_SAME))
			names_add(&avoided, n);
	unsuitable = find_unsuitable(root, &first);
	if (avoided.count)
		err_set(e, 0, " Its processes avoid %s, because " JOB_OTHER_CPU ".", avoided.text);
	else if (unsuitable.count)
		err_set(e, 0,
			" Its programs can start on %s, but running workers cannot move there. %s",
			unsuitable.text, first.text);
	else if (other_kinds.count)
		err_set(e, 0,
			" Running workers avoid %s, because their results could change on another "
			"kind of CPU; name it with --on to accept that.",
			other_kinds.text);
}

static void describe_root(const struct job *root, struct err *e)
{
	unsigned int count = 0, away = 0;
	struct err cpu = {0};

	for (const struct job *j = jobs_first(root->d); j; j = j->hh.next) {
		if (j->spec->parent != root->id || job_has_ended(j))
			continue;
		count++;
		away += j->copy.node != j->d->config.self;
	}
	describe_other_cpus(root, &cpu);
	if (count)
		err_set(e, 0, "It has %u %s, %u away from home; see mosixctl ps --tree.%s", count,
			count == 1 ? "child" : "children", away, cpu.text);
	else
		err_set(e, 0, "It has no children now: all its processes run at home.%s", cpu.text);
}

static void describe_child(const struct job *j, struct err *e)
{
	err_set(e, 0, "It is a child of job %s, %s.%s", jobid_str(j->spec->parent).s,
		j->spec->automatic ? "which it has left because of --spread"
				   : "in which a command has started it",
		job_is_frozen(j, LIFE_FROZEN_WITH_FAMILY) && !job_is_frozen(j, LIFE_FROZEN_BY_USER)
			? " It is frozen with that job."
			: "");
}

/* Returns true if @j could have been started with --spread, and might gain by it. */
static bool advise_spread(const struct job *j, struct err *e)
{
	const Mosix__JobSpec *s = j->spec;
	const unsigned int idle = tied_workers_idle_nodes(j, &j->usage);

	/* One of the processes is mosix-init. */
	if (s->network || s->restore_file || s->home_only || s->lock || j->usage.processes <= 2)
		return false;
	err_set(e, 0,
		"Its processes wait for a CPU while %u other %s one free. Start it with mosix-run "
		"--spread to let them leave one by one; the threads of a process stay together.",
		idle, idle == 1 ? "node has" : "nodes have");
	return idle > 0;
}

/* Returns true if @j belongs to a family, or should. */
static bool describe_family(const struct job *j, struct err *e)
{
	if (j->spec->parent)
		describe_child(j, e);
	else if (j->spec->spread)
		describe_root(j, e);
	else
		return advise_spread(j, e);
	return true;
}

void explain_answer(struct mosixd *d, struct job *j, const struct requester *who,
		    const Mosix__GuestCheckResult *m)
{
	_cleanup_free_ char **reasons =
		calloc(m->n_reasons + TIED_REASONS_MAX + 9, sizeof(*reasons));
	Mosix__Decision *decisions[DECISIONS_KEPT + 1];
	Mosix__Reply a = MOSIX__REPLY__INIT;
	const bool is_root = j && j->spec->spread;
	struct err e, other_kinds, problem, checkpoint, pull, family, mount, tied[TIED_REASONS_MAX];
	const size_t tied_count = is_root ? tied_workers_describe(j, tied) : 0;
	bool stranded;

	if (!reasons) {
		request_fail(d, who, ENOMEM, "Out of memory");
		return;
	}
	a.reasons = reasons;
	if (j && j->spec->lock && !j->spec->resident)
		reasons[a.n_reasons++] = (char *)LOCKED;
	if (j && j->spec->private_mount) {
		err_set(&mount, 0, "It was bound to its home at its start: %s.",
			j->spec->private_mount);
		reasons[a.n_reasons++] = mount.text;
	}
	if (j && job_is_frozen(j, LIFE_FROZEN_BY_USER))
		reasons[a.n_reasons++] = (char *)FROZEN;
	if (is_root)
		reasons[a.n_reasons++] = (char *)ROOT;
	for (size_t i = 0; i < tied_count; i++)
		reasons[a.n_reasons++] = tied[i].text;
	stranded = j && !is_root && is_stranded(j, &e);
	if (stranded || (j && !is_root && describe_unsuitable(j, &e)))
		reasons[a.n_reasons++] = e.text;
	if (j && !is_root && describe_other_kinds(j, &other_kinds))
		reasons[a.n_reasons++] = other_kinds.text;
	for (size_t i = 0; (!is_root || job_awaits_recovery(j)) && i < m->n_reasons; i++)
		reasons[a.n_reasons++] = m->reasons[i];
	if (j && j->move.problem) {
		err_set(&problem, 0, "The last try to move it failed: %s", j->move.problem);
		reasons[a.n_reasons++] = problem.text;
	}
	if (j && describe_pull(j, &pull))
		reasons[a.n_reasons++] = pull.text;
	if (j && checkpoint_describe(j, &checkpoint))
		a.checkpoint = checkpoint.text;
	if (j && describe_family(j, &family))
		a.family = family.text;
	a.n_notices = notices_of(m->job, &a.notices);
	a.has_movable = true;
	a.movable = m->movable && !is_root && !stranded &&
		    !(j && (j->spec->lock || j->spec->private_mount));
	a.n_decisions = is_root ? 0 : add_decisions(j, m, decisions);
	a.decisions = decisions;
	request_answer(d, who, &a);
}
