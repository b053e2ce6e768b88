/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gathers the facts for the cut, and sends its orders to the members; see family_save.h. */
#include "daemon/home/saved/family_save.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#include "ckpt/checkpoint/child_files.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "common/system/proc.h"
#include "daemon/base/clients.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/holds.h"
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/jobs.h"
#include "policy/family/cut.h"

#define STEP(name) MOSIX__FAMILY_STEP__FAMILY_##name
#define TICK_SECONDS 0.05
#define CHILDREN_MAX 512 /* their descriptions travel in one message */
#define CHILD_TRIES 2    /* in each attempt; a process that ends can fail the first */

struct member {
	uint64_t job, host; /* see JobSpec */
	uint32_t gen, node;
	uint64_t req;           /* of the order that its guest still has; or 0 */
	Mosix__FamilyStep step; /* the last that it was told to take; STEP(NONE): to cancel */
	bool is_done;           /* with that step */
	bool is_ending;
	unsigned int failures;
	uint64_t bytes;
	Mosix__SavedChild saved; /* owns head and file */
};

static struct save {
	struct job *job; /* the root */
	char path[PATH_MAX];
	struct cut cut;
	struct ev_timer tick;
	int64_t heard_ms;
	int64_t held_usec, downtime_usec; /* from the first member that stood still */
	struct err problem, warning;
	struct member root, children[CHILDREN_MAX];
	size_t count;
	struct save *next;
} *saves;

static struct save *find_save(uint64_t root)
{
	struct save *s;

	LL_SEARCH_SCALAR(saves, s, root.job, root);
	return s;
}

static struct member *find_member(struct save *s, uint64_t job)
{
	for (struct member *m = s->children; m < s->children + s->count; m++) {
		if (m->job == job)
			return m;
	}
	return job == s->root.job ? &s->root : NULL;
}

static void blame(const struct save *s, uint64_t job, const char *why, struct err *e)
{
	const struct job *j = jobs_find(s->job->d, job);

	if (j == s->job)
		err_set(e, 0, "%s", why);
	else
		err_set(e, 0, "its child %s (%s): %s", jobid_str(job).s,
			j ? j->spec->name : "ended", why);
}

static void note_failure(struct save *s, struct member *m, enum cause cause, const char *why)
{
	m->failures += cut_is_fixed(&s->cut) ? CHILD_TRIES : 1;
	blame(s, m->job, why, &s->problem);
	s->problem.cause = m == &s->root ? cause : CAUSE_OTHER;
}

/* -------------------------------------------------------------------------------- orders */

static void send_step(struct save *s, struct member *m, Mosix__FamilyStep step,
		      Mosix__SavedFamily *family)
{
	Mosix__CheckpointRequest order = MOSIX__CHECKPOINT_REQUEST__INIT;
	int r;

	order.has_req = order.has_job = order.has_gen = order.has_family_step = true;
	order.req = m->req;
	order.job = m->job;
	order.gen = m->gen;
	order.family_step = m->step = step;
	order.family = family;
	m->is_done = false;
	r = node_send(s->job->d, m->node, MOSIX__MSG_TYPE__MSG_CHECKPOINT_REQUEST, &order.base);
	if (r < 0 && step)
		note_failure(s, m, CAUSE_OTHER,
			     r == -EMSGSIZE ? "it has too many children for a checkpoint"
					    : "its node cannot be reached");
}

static void forget_file(struct member *m)
{
	msg_free(m->saved.head);
	free(m->saved.file);
	mosix__saved_child__init(&m->saved);
}

static void hold(struct save *s, struct member *m, struct checkpoint_task task)
{
	const struct job *j = jobs_find(s->job->d, m->job);
	struct err e;

	forget_file(m);
	task.req = (uint64_t)clock_usec();
	task.ret_head = &m->saved.head;
	m->saved.file = strdup(basename(task.path));
	err_set(&e, 0, "out of memory");
	if (!m->saved.file || checkpoint_send_order(j, &task, &e) < 0) {
		note_failure(s, m, e.cause, e.text);
		return;
	}
	m->req = task.req;
	m->gen = j->copy.gen;
	m->node = j->copy.node;
	m->step = STEP(HOLD);
	m->is_done = false;
}

/* A child needs its deputy until it stands still. */
static bool hosts_running_child(const struct save *s, const struct member *host)
{
	for (const struct member *m = s->children; m < s->children + s->count; m++)
		if (m->host == host->job && !(m->req && m->is_done))
			return true;
	return false;
}

static void hold_children(struct save *s)
{
	char path[PATH_MAX + 32];

	for (struct member *m = s->children; m < s->children + s->count; m++) {
		if (m->req || hosts_running_child(s, m))
			continue;
		snprintf(path, sizeof(path), "%s" CHILD_FILE_INFIX "%08x%08x", s->path,
			 arc4random(), arc4random());
		hold(s, m, (struct checkpoint_task){.path = path, .root_path = s->path});
	}
}

static int compare_members(const void *a, const void *b)
{
	const struct member *x = a, *y = b;

	return (x->job > y->job) - (x->job < y->job);
}

static void hold_root(struct save *s)
{
	char *files[CHILDREN_MAX];

	/* A restore needs each host before its children, and a host has the lower number. */
	qsort(s->children, s->count, sizeof(*s->children), compare_members);
	for (size_t i = 0; i < s->count; i++)
		files[i] = s->children[i].saved.file;
	hold(s, &s->root,
	     (struct checkpoint_task){.path = s->path, .children = files, .child_count = s->count});
}

/* A deputy dials again when it runs, as after a restart of mosixd. A command would fail. */
static void hang_up_on_deputies(struct save *s, struct member *m)
{
	for (struct client *c = s->job->d->clients.list; c; c = c->next) {
		if (c->inside != m->job)
			continue;
		if (c->is_family_deputy || process_has_ended(&c->process))
			conn_fail(c->conn, -ECONNRESET);
		else
			note_failure(s, m, CAUSE_OTHER,
				     "it runs a command of MOSIX; try again when that has ended");
	}
}

static bool is_same_node(const Mosix__NodeInfo *a, const Mosix__NodeInfo *b)
{
	_cleanup_free_ uint8_t *x = NULL, *y = NULL;
	size_t x_len, y_len;

	return a && msg_pack(&a->base, &x, &x_len) == 0 && msg_pack(&b->base, &y, &y_len) == 0 &&
	       x_len == y_len && memcmp(x, y, x_len) == 0;
}

static void describe_child(struct save *s, struct member *m)
{
	const struct job *j = jobs_find(s->job->d, m->job);
	const struct member *host = find_member(s, m->host);
	pid_t deputy = 0;

	if (proc_ns_pid(j->deputy.pid, &deputy) < 0 || process_has_ended(&j->deputy) ||
	    (m->host && !host))
		note_failure(s, m, CAUSE_OTHER, "it has just been killed; try again");
	m->saved.has_node = m->saved.has_deputy = m->saved.has_pulled = true;
	m->saved.node = m->node;
	if (host) {
		m->saved.has_host = m->saved.has_hosted_deputy = true;
		m->saved.host = (uint32_t)(host - s->children);
		m->saved.hosted_deputy = (uint32_t)deputy;
	} else {
		m->saved.deputy = (uint32_t)deputy;
	}
	m->saved.pulled = m->node == j->d->config.self;
	m->saved.head->spec->has_same_output = true;
	m->saved.head->spec->same_output = child_keeps_output(j->spec, s->job->spec);
}

static void dump_all(struct save *s)
{
	Mosix__SavedFamily family = MOSIX__SAVED_FAMILY__INIT;
	Mosix__SavedChild *list[CHILDREN_MAX];
	const Mosix__NodeInfo *last = NULL;

	FAIL_POINT("family/held");
	for (struct member *m = s->children; m < s->children + s->count; m++) {
		describe_child(s, m);
		if (is_same_node(last, m->saved.head->node))
			msg_free(steal_ptr(m->saved.head->node));
		else
			last = m->saved.head->node;
		list[family.n_children++] = &m->saved;
		send_step(s, m, STEP(DUMP), NULL);
	}
	family.has_root = true;
	family.root = s->root.job;
	family.children = list;
	send_step(s, &s->root, STEP(DUMP), &family);
}

static void run_all(struct save *s)
{
	FAIL_POINT("family/dumped");
	s->downtime_usec = clock_usec() - s->held_usec;
	for (struct member *m = s->children; m < s->children + s->count; m++)
		send_step(s, m, STEP(RUN), NULL);
	send_step(s, &s->root, STEP(RUN), NULL);
}

static void cancel(struct save *s, struct member *m)
{
	m->failures = 0;
	if (m->req)
		send_step(s, m, STEP(NONE), NULL);
}

static void cancel_all(struct save *s)
{
	s->held_usec = 0;
	for (struct member *m = s->children; m < s->children + s->count; m++)
		cancel(s, m);
	cancel(s, &s->root);
}

/* --------------------------------------------------------------------------------- facts */

/* Returns why the child @j cannot be saved at all, or NULL. */
static const char *find_obstacle(const struct job *root, const struct job *j)
{
	if (!j->spec->automatic)
		return "a command has started it under --spread, and a checkpoint holds only the "
		       "processes that have left by themselves";
	/* A restore checks only the IDs in the root's head. */
	if (j->spec->uid != root->spec->uid ||
	    checkpoint_check_groups(root->spec, j->spec, NULL) < 0)
		return "it has another user or other groups than its root";
	if (job_is_frozen(j, LIFE_FROZEN_BY_USER))
		return "it is frozen (mosixctl continue lets it run)";
	return NULL;
}

/* Returns why @j cannot take an order now, or NULL. */
static const char *find_delay(const struct job *j, const struct member *m)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	if (!n || !node_is_linked(n) || job_awaits_recovery(j))
		return "its node cannot be reached";
	if (m->is_ending || j->life.is_killed || job_has_ended(j))
		return "it has ended, but the family has not taken its output and status yet; try "
		       "again when it has";
	if (job_is_starting(j) || j->move.arbiter || j->move.queued ||
	    (j->spec->split && j->copy.gen == 1))
		return "it is still starting or moving; try again";
	if (j->client && j->client->inside && !m->req && !hold_end_threads(j))
		return "its deputy does not run";
	return m->req && !m->step ? "it does not answer" : NULL;
}

static int update_children(struct save *s, struct err *e)
{
	for (size_t i = s->count; i-- > 0 && !cut_is_fixed(&s->cut);) {
		if (jobs_find(s->job->d, s->children[i].job))
			continue;
		forget_file(&s->children[i]);
		s->children[i] = s->children[--s->count];
	}
	for (const struct job *j = jobs_first(s->job->d); j; j = j->hh.next) {
		if (j->spec->parent != s->root.job || find_member(s, j->id))
			continue;
		if (find_obstacle(s->job, j)) {
			blame(s, j->id, find_obstacle(s->job, j), e);
			return -ENOTSUP;
		}
		if (s->count == CHILDREN_MAX)
			return err_set(e, -E2BIG, "a checkpoint holds at most %d children",
				       CHILDREN_MAX);
		s->children[s->count++] = (struct member){.job = j->id, .host = j->spec->host};
	}
	return 0;
}

/* Sets @delay if the member is unsettled. */
static enum member_state state_of(const struct save *s, const struct member *m, struct err *delay)
{
	const struct job *j = jobs_find(s->job->d, m->job);
	const char *why;

	if (m->failures >= CHILD_TRIES)
		return MEMBER_FAILED;
	if (!cut_is_closed(&s->cut))
		return m->is_done ? MEMBER_DONE : MEMBER_BUSY;
	why = j ? find_delay(j, m) : "it has just been killed; try again";
	if (why) {
		blame(s, m->job, why, delay);
		return MEMBER_UNSETTLED;
	}
	if (!m->req)
		return hosts_running_child(s, m) ? MEMBER_BUSY : MEMBER_IDLE;
	return m->is_done ? MEMBER_DONE : MEMBER_BUSY;
}

static enum cut_action decide(struct save *s, struct err *why)
{
	struct cut_facts f = {.now_ms = clock_ms(), .heard_ms = s->heard_ms};

	if (cut_is_closed(&s->cut) && update_children(s, why) < 0)
		return CUT_FAIL;
	err_set(why, 0, "a member of its family does not answer");
	f.root = state_of(s, &s->root, why);
	for (struct member *m = s->children; m < s->children + s->count; m++)
		f.children[state_of(s, m, why)]++;
	if (f.root == MEMBER_FAILED || f.children[MEMBER_FAILED])
		*why = s->problem;
	return cut_next(&s->cut, &f);
}

static void on_tick(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct save *s = w->data;
	struct err why;

	switch (decide(s, &why)) {
	case CUT_WAIT:
		break;
	case CUT_HOLD_CHILDREN:
		hold_children(s);
		break;
	case CUT_HOLD_ROOT:
		hold_root(s);
		break;
	case CUT_DUMP:
		dump_all(s);
		break;
	case CUT_RUN:
		run_all(s);
		break;
	case CUT_PUBLISH:
		FAIL_POINT("family/complete");
		send_step(s, &s->root, STEP(PUBLISH), NULL);
		break;
	case CUT_RETRY:
		cancel_all(s);
		break;
	case CUT_FAIL:
		checkpoint_fail(s->job, why.cause, why.text);
		break;
	}
}

/* ------------------------------------------------------------------------------- results */

static void note_step(struct save *s, struct member *m)
{
	m->is_done = true;
	if (!s->held_usec)
		s->held_usec = clock_usec();
	if (m->step == STEP(HOLD))
		hang_up_on_deputies(s, m);
	if (m != &s->root && m->step == STEP(RUN))
		m->req = 0; /* its file is on disk, whatever becomes of it now */
}

static void note_order_ended(struct save *s, struct member *m, enum cause cause, const char *why)
{
	m->req = 0;
	if (m->step && (!m->is_ending || cut_is_fixed(&s->cut)))
		note_failure(s, m, cause, why);
}

static void speak_for_family(struct save *s, Mosix__CheckpointResult *result)
{
	result->req = s->job->checkpoints.req;
	result->downtime_usec = (uint64_t)s->downtime_usec;
	if (!result->warning && s->warning.text[0])
		result->warning = strdup(s->warning.text);
	for (struct member *m = s->children; m < s->children + s->count; m++)
		result->bytes += m->bytes;
}

static bool take_result(uint32_t from, Mosix__CheckpointResult *result)
{
	struct member *m = NULL;
	struct save *s = saves;

	while (s && !(m = find_member(s, result->job)))
		s = s->next;
	if (!s)
		return false;
	if (!m->req || m->req != result->req || m->node != from)
		return true;
	s->heard_ms = clock_ms();
	m->bytes = result->bytes;
	m->is_ending = result->is_ending;
	if (result->warning)
		blame(s, m->job, result->warning, &s->warning);
	if (result->family_step) {
		if (result->family_step == m->step)
			note_step(s, m);
		return true;
	}
	if (result->error || (!result->more && m->step != STEP(PUBLISH))) {
		note_order_ended(s, m, result->cause,
				 result->error ? result->error : "it has left out a step");
		return true;
	}
	if (m != &s->root)
		return true;
	speak_for_family(s, result);
	if (!result->more) {
		m->req = 0;
		family_save_end(s->job);
	}
	return false;
}

bool family_save_take_result(struct mosixd *d, uint32_t from, Mosix__CheckpointResult *m)
{
	const bool is_taken = take_result(from, m);
	struct job *j = jobs_find(d, m->job);

	/* Until this last word, the guest of a child may drop the path to its deputy. */
	if (m->error && j && j->spec->parent && j->copy.node == from) {
		job_link_down(j);
		job_link_update(j);
	}
	return is_taken;
}

void family_save_on_link_down(const struct node *n)
{
	for (struct save *s = saves; s; s = s->next) {
		for (struct member *m = s->children; m < s->children + s->count; m++) {
			if (m->req && m->node == n->number)
				note_order_ended(s, m, CAUSE_OTHER, "the link to its node broke");
		}
	}
}

/* ------------------------------------------------------------------------- begin and end */

int family_save_begin(struct job *root, const char *path, struct err *e)
{
	struct save *s;

	LL_FOREACH (saves, s)
		if (s->job->spec->uid == root->spec->uid && strcmp(s->path, path) == 0)
			return err_set(e, -EEXIST, "job %s is being saved to the same file",
				       jobid_str(s->root.job).s);
	s = calloc(1, sizeof(*s));
	if (!s)
		return err_set(e, -ENOMEM, "out of memory");
	s->job = root;
	s->root.job = root->id;
	s->heard_ms = clock_ms();
	snprintf(s->path, sizeof(s->path), "%s", path);
	timer_start(root->d->loop, &s->tick, on_tick, s, 0., TICK_SECONDS);
	LL_PREPEND(saves, s);
	return 0;
}

void family_save_end(const struct job *root)
{
	struct save *s = find_save(root->id);

	if (s)
		cancel_all(s);
	family_save_forget(root);
}

void family_save_forget(const struct job *root)
{
	struct save *s = find_save(root->id);

	if (!s)
		return;
	for (struct member *m = s->children; m < s->children + s->count; m++)
		forget_file(m);
	forget_file(&s->root);
	ev_timer_stop(root->d->loop, &s->tick);
	LL_DELETE(saves, s);
	free(s);
}

bool family_save_is_closed(uint64_t root)
{
	const struct save *s = find_save(root);

	return s && cut_is_closed(&s->cut);
}

bool family_save_is_held(const struct job *child)
{
	struct save *s = find_save(child->spec->parent);
	const struct member *m = s ? find_member(s, child->id) : NULL;

	return m && m->req && (m->step == STEP(DUMP) || (m->step == STEP(HOLD) && m->is_done));
}
