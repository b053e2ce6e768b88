/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes one step of a split for each request; see split.h. */
#include "daemon/moves/split.h"

#include <stdio.h>
#include <string.h>

#include "common/job_id.h"
#include "common/log.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/requester.h"
#include "daemon/copies/copies.h"
#include "daemon/home/family.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/home/start/start.h"
#include "daemon/home/tied_workers.h"
#include "daemon/moves/move.h"
#include "policy/family/split.h"

static struct job *find_job(struct mosixd *d, pid_t pid, uint64_t start)
{
	struct job *j = jobs_first(d);

	while (j && !(j->spec->split && j->deputy.pid == pid && j->deputy.start == start))
		j = j->hh.next;
	return j;
}

static struct split_facts facts_of(const struct job *j)
{
	return (struct split_facts){
		.is_recorded = true,
		.has_moved = j->copy.gen > 1,
		.is_borrowed = copies_find(j->d, j->id, 1),
		.is_starting = job_is_starting(j),
		.is_moving = j->move.arbiter || j->move.queued,
		.has_ended = job_has_ended(j),
		.has_target = nodes_find(j->d, j->split.target),
	};
}

static void start_move(struct job *j)
{
	struct node *target = nodes_find(j->d, j->split.target);
	const struct jobid_text id = jobid_str(j->id);
	const struct requester who = {.by_daemon = true,
				      .move_mode = j->split.skips_rounds ? MOVE_STOP
									 : MOVE_AS_CONFIGURED};
	struct err e;

	j->split.target = 0;
	if (move_start(j, target, &who, &e) < 0)
		log_info("Job %s cannot leave its family: %s", id.s, e.text);
}

/* A child that spreads in turn sends requests too. */
static uint64_t family_of(const struct copy *c)
{
	const struct job *j = jobs_find(c->d, c->key.job);

	return j && j->spec->parent ? j->spec->parent : c->key.job;
}

/* Some obstacles show only in the move. To collide with another move is none. */
static void note_failure(const struct job *j, const char *problem)
{
	Mosix__FamilyNote note = MOSIX__FAMILY_NOTE__INIT;
	size_t len = strlen(problem);
	struct err e;

	if (j->deputy.pidfd < 0 || process_has_ended(&j->deputy) ||
	    j->move.cause == CAUSE_OVERTAKEN || j->move.cause == CAUSE_TOO_SOON)
		return;
	len -= len && problem[len - 1] == '.';
	err_set(&e, 0, "has failed to move: %.*s", (int)len, problem);
	note.program = j->spec->name;
	note.obstacle = e.text;
	tied_workers_note(jobs_find(j->d, j->spec->parent), j->deputy.pid, &note);
}

void split_on_request(struct copy *root, Mosix__SplitRequest *m)
{
	Mosix__SplitResult result = MOSIX__SPLIT_RESULT__INIT;
	enum split_step step;
	struct job *j;

	if (m->note) {
		tied_workers_note(jobs_find(root->d, family_of(root)), m->pid, m->note);
		return;
	}
	if (m->start && m->start->spec && m->start->spec->split &&
	    !find_job(root->d, m->pid, m->pid_start))
		job_start_split(root->d, root->key.job, m->start);
	j = find_job(root->d, m->pid, m->pid_start);
	step = split_next_step(j ? facts_of(j) : (struct split_facts){0});
	if (m->start)
		tied_workers_forget(family_of(root), m->pid);
	if (j && j->move.problem && step == SPLIT_GIVE_UP)
		note_failure(j, j->move.problem);
	if (step == SPLIT_MOVE && j)
		start_move(j);
	else if (step == SPLIT_GIVE_UP)
		job_kill(j, "its process stays in its family");
	else if (step == SPLIT_STAYS && j)
		JOB_STEP(j, RELEASE);
	else if (step == SPLIT_LEFT)
		family_drop_stayer(root->d, m->pid);
	if (step != SPLIT_STAYS && step != SPLIT_LEFT)
		return;
	result.has_serial = result.has_left = result.has_failed = true;
	result.serial = m->serial;
	result.left = step == SPLIT_LEFT;
	result.failed = !result.left && !m->start;
	(void)copy_send(root, MOSIX__MSG_TYPE__MSG_SPLIT_RESULT, &result.base);
}
