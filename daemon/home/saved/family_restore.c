/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a job of each child that the root's checkpoint lists; see family_restore.h. */
#include "daemon/home/saved/family_restore.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>
#include <utlist.h>

#include "common/checkpoint/head.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/family.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/life.h"
#include "daemon/home/orders.h"
#include "daemon/home/saved/checkpoint_recover.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start.h"
#include "policy/family/programs.h"

#define TICK_SECONDS 0.02
#define FIRST_GEN 3 /* the two before it have their parts in a split */

static struct restore {
	struct job *root;
	Mosix__SavedFamily *family; /* the spec of each loaded child has its new number */
	size_t loaded;              /* children, from the first */
	uint64_t loading;           /* the job of the next one; 0 until it has one */
	const Mosix__NodeInfo *cpu; /* that it needs */
	struct err failure;         /* why another node than home has not restored it */
	uint32_t searched;          /* the nodes up to this number have been tried for it */
	bool lacks_node;            /* no further one suits its CPU */
	bool is_released;           /* the children have been told to run */
	struct err problem;         /* fails the restore */
	struct ev_timer tick;
	struct restore *next;
} *restores;

static struct restore *find_restore(uint64_t root)
{
	struct restore *r;

	LL_SEARCH_SCALAR(restores, r, root->id, root);
	return r;
}

/* ----------------------------------------------------------------------------- one child */

static bool is_valid(const struct restore *r, const Mosix__SavedChild *c)
{
	const Mosix__CheckpointHead *h = c->head;

	return h && h->spec && h->spec->name && h->spec->automatic && !h->spec->spread &&
	       h->spec->uid == r->root->spec->uid && h->command && (h->node || r->cpu) &&
	       h->id.len == CHECKPOINT_ID_SIZE && c->file && !strchr(c->file, '/') &&
	       (c->has_host ? c->host < r->loaded : c->deputy != 0);
}

/* A recovery takes the job's own series if that has a checkpoint. */
static int set_file(const struct restore *r, const Mosix__SavedChild *c, Mosix__JobSpec *s)
{
	const Mosix__JobSpec *root = r->root->spec;
	const bool recovers = job_is_under_way(r->root);
	const char *path = recovers && r->family->root == root->job ? root->checkpoint_file
								    : root->restore_file;

	free(steal_ptr(s->restore_file));
	free(s->restore_id.data);
	s->has_restore_id = true;
	s->restore_id = (ProtobufCBinaryData){CHECKPOINT_ID_SIZE, malloc(CHECKPOINT_ID_SIZE)};
	if (!path || !s->restore_id.data ||
	    asprintf(&s->restore_file, "%.*s%s", (int)(basename(path) - path), path, c->file) < 0)
		return -ENOMEM;
	memcpy(s->restore_id.data, c->head->id.data, CHECKPOINT_ID_SIZE);
	return 0;
}

static int make_spec(const struct restore *r, const Mosix__SavedChild *c, Mosix__JobSpec **ret,
		     struct err *e)
{
	_cleanup_(msg_freep) Mosix__JobSpec *s = msg_copy(&c->head->spec->base);
	struct mosixd *d = r->root->d;

	if (!s || set_file(r, c, s) < 0)
		return err_set(e, -ENOMEM, "out of memory");
	if (family_readmit(r->root, s, e) < 0 || checkpoint_fit_child_mounts(r->root, s, e) < 0 ||
	    jobs_check_room(d, s->uid, e) < 0 || job_set_number(d, s, e) < 0)
		return -EAGAIN;
	s->has_host = c->has_host;
	s->host = c->has_host ? r->family->children[c->host]->head->spec->job : 0;
	*ret = steal_ptr(s);
	return 0;
}

static bool is_open_for(const struct node *n, const Mosix__JobSpec *s, const Mosix__NodeInfo *cpu)
{
	const uint32_t closed = NODE_DRAINING | (n && n->self ? 0 : NODE_NO_GUESTS);
	struct node_facts facts;

	return n && node_is_reachable(n) && !(gossip_io_facts(n, &facts) && facts.flags & closed) &&
	       checkpoint_check_node(n, NULL) == 0 && job_spec_tolerates(s, n->number) &&
	       compatibility_check_saved(cpu, n, NULL, NULL) == 0;
}

bool family_restore_has_node(const struct job *root, const Mosix__NodeInfo *cpu)
{
	for (struct node *n = nodes_first(root->d); n; n = n->hh.next) {
		if (is_open_for(n, root->spec, cpu))
			return true;
		/* A large cluster has few links, and only a link tells of a node's CPU. */
		if (!node_info(n) && link_can_be_made(n))
			link_make(n);
	}
	return false;
}

static bool can_take(const struct restore *r, const Mosix__JobSpec *s, const struct node *n)
{
	const struct cpu saved = cpu_of_node(r->cpu);

	return is_open_for(n, s, r->cpu) && !compatibility_lacks_consent(s, &saved, n) &&
	       job_spec_check_node(s, n, NULL) == 0;
}

/* Placement knows nothing of the checkpoint's CPU, so this goes through all nodes in turn. */
static struct node *take_next_node(struct restore *r, const Mosix__JobSpec *s)
{
	struct node *next = NULL;

	for (struct node *n = nodes_first(r->root->d); n; n = n->hh.next)
		if (n->number > r->searched && (!next || n->number < next->number) &&
		    can_take(r, s, n))
			next = n;
	if (next)
		r->searched = next->number;
	return next;
}

/* Prefers the node that the child had, because the frozen ones before it show no load. */
static struct node *choose_node(struct restore *r, const Mosix__SavedChild *c, Mosix__JobSpec *s)
{
	struct mosixd *d = r->root->d;
	struct node *home = nodes_find(d, d->config.self), *n = nodes_find(d, c->node);
	Mosix__JobStart m = MOSIX__JOB_START__INIT;
	struct balance_decision decision;

	m.spec = s;
	m.best = true;
	if (!c->pulled && !r->failure.text[0] &&
	    (can_take(r, s, n) ||
	     (job_choose_node(d, &m, &n, &decision, NULL) == 0 && can_take(r, s, n))))
		return n;
	if (c->pulled || compatibility_check_saved(r->cpu, home, NULL, NULL) == 0)
		return home;
	n = take_next_node(r, s);
	return n ? n : home;
}

/* The root's guest has translated the PIDs of its own deputies. */
static int open_deputy(struct job *j, const Mosix__SavedChild *c)
{
	const struct copy *host = copies_find(j->d, j->spec->host, FIRST_GEN);
	const pid_t pid =
		host ? copy_find_process(host, (pid_t)c->hosted_deputy) : (pid_t)c->deputy;

	return pid > 0 ? process_open(&j->deputy, pid, 0) : -ESRCH;
}

static int describe_job(struct job *j, const struct restore *r, const Mosix__SavedChild *c,
			const struct node *n)
{
	j->copy.gen = FIRST_GEN;
	j->copy.node = j->start_node = n->number;
	j->start.epoch = node_epoch(n);
	j->start_time = (uint64_t)time(NULL);
	j->born_usec = clock_usec();
	if (c->pulled)
		j->pull = (struct job_pull){.why = "it needed its home before the checkpoint",
					    .successes = 1,
					    .stays_until_ms = clock_ms() + program_stay_ms(0)};
	snprintf(j->command, sizeof(j->command), "%s", c->head->command);
	if (job_note_cpu(j, r->cpu) < 0 || job_note_cpu(j, node_info(n)) < 0)
		return -ENOMEM;
	return open_deputy(j, c);
}

static int start_child(struct restore *r, const Mosix__SavedChild *c, struct err *e)
{
	_cleanup_(msg_freep) Mosix__JobSpec *s = NULL;
	const struct node *n;
	struct job *j;
	int error;

	if (!is_valid(r, c))
		return err_set(e, -EBADMSG, "the checkpoint does not describe it completely");
	if (c->head->node)
		r->cpu = c->head->node;
	if (make_spec(r, c, &s, e) < 0)
		return -EAGAIN;
	n = choose_node(r, c, s);
	if (compatibility_check_saved(r->cpu, n, NULL, e) < 0) {
		r->lacks_node = true;
		if (r->failure.text[0])
			*e = r->failure;
		return -ENOTSUP;
	}
	j = job_add(n->d, s->job);
	if (!j)
		return err_set(e, -ENOMEM, "out of memory");
	j->spec = steal_ptr(s);
	error = describe_job(j, r, c, n);
	if (error < 0) {
		job_drop(j);
		return err_sys(e, error, "cannot tie it to its deputy");
	}
	job_watch_deputy(j);
	r->loading = j->id;
	job_launch(j, NULL, NULL, &(struct balance_decision){.reason = BALANCE_NOTHING});
	return 0;
}

/* ---------------------------------------------------------------------------- the family */

static void note_problem(struct restore *r, const char *why)
{
	if (!r->problem.text[0])
		err_set(&r->problem, 0, "cannot restore a child of the job: %s", why);
}

static void let_run(struct restore *r, const struct job *j)
{
	Mosix__CheckpointRequest m = MOSIX__CHECKPOINT_REQUEST__INIT;

	m.has_job = m.has_gen = m.has_family_step = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	m.family_step = MOSIX__FAMILY_STEP__FAMILY_RUN;
	if (node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_CHECKPOINT_REQUEST, &m.base) < 0)
		note_problem(r, "its node cannot be reached");
}

/* The root goes last: until then a failure still ends the family, and no deputy sees a loss. */
static void release(struct restore *r)
{
	bool waits = false;

	FAIL_POINT("family/loaded");
	for (const struct job *j = jobs_first(r->root->d); j; j = j->hh.next) {
		if (j->spec->parent != r->root->id || !job_is_starting(j))
			continue;
		if (!r->is_released)
			let_run(r, j);
		waits = true;
	}
	r->is_released = true;
	if (waits)
		return;
	let_run(r, r->root);
	if (!r->problem.text[0])
		family_restore_forget(r->root);
}

static void fail_root(struct job *root, struct err why)
{
	const struct restore *r = find_restore(root->id);
	_cleanup_(msg_freep) Mosix__NodeInfo *cpu =
		r && r->lacks_node ? msg_copy(&r->cpu->base) : NULL;

	family_restore_forget(root);
	job_send_kill(root);
	job_end(root, NULL, why.text);
	if (cpu)
		recovery_await_node_for_child(root, &cpu);
	else if (why.cause == CAUSE_FILES)
		recovery_await_user(root, why.text);
}

static void on_tick(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct restore *r = w->data;
	struct err e;

	if (r->root->life.is_killed || job_awaits_recovery(r->root) || job_has_ended(r->root))
		family_restore_forget(r->root);
	else if (r->problem.text[0])
		fail_root(r->root, r->problem);
	else if (r->loaded == r->family->n_children)
		release(r);
	else if (!r->loading && start_child(r, r->family->children[r->loaded], &e) < 0)
		note_problem(r, e.text);
}

static void begin(struct job *root, Mosix__CheckpointResult *m)
{
	struct restore *r = calloc(1, sizeof(*r));

	if (!r) {
		fail_root(root, (struct err){.text = "out of memory"});
		return;
	}
	family_restore_forget(root);
	r->root = root;
	r->family = steal_ptr(m->family);
	timer_start(root->d->loop, &r->tick, on_tick, r, 0., TICK_SECONDS);
	LL_PREPEND(restores, r);
}

void family_restore_on_loaded(struct mosixd *d, uint32_t from, Mosix__CheckpointResult *m)
{
	struct job *j = jobs_find(d, m->job);
	struct restore *r;

	if (!j || j->copy.node != from || j->copy.gen != m->gen)
		return;
	r = find_restore(j->spec->parent);
	if (j->spec->spread && m->family) {
		begin(j, m);
	} else if (r && r->loading == j->id) {
		r->family->children[r->loaded++]->head->spec->job = j->id;
		r->loading = r->searched = 0;
		r->failure.text[0] = '\0';
	}
}

void family_restore_on_refusal(const struct job *j, const char *why)
{
	struct restore *r = find_restore(j->spec->parent);

	if (!r || r->problem.text[0])
		return;
	note_problem(r, why);
	r->problem.cause = CAUSE_FILES;
}

void family_restore_on_job_ended(struct job *j)
{
	struct restore *r = find_restore(j->spec->parent);

	if (!r || (r->is_released && !j->end.lost && !j->end.never_ran))
		return;
	if (j->id == r->loading && j->end.never_ran && j->copy.node != j->d->config.self) {
		r->loading = 0;
		err_set(&r->failure, 0, "%s: %s", node_title(j->d, j->copy.node), j->end.reason);
	} else {
		note_problem(r, j->end.reason);
	}
}

void family_restore_on_link_down(const struct node *n)
{
	for (const struct job *j = restores ? jobs_first(n->d) : NULL; j; j = j->hh.next) {
		struct restore *r = find_restore(j->spec->parent);

		if (r && j->copy.node == n->number)
			note_problem(r, "the link to its node broke; try again");
	}
}

void family_restore_forget(const struct job *root)
{
	struct restore *r = find_restore(root->id);

	if (!r)
		return;
	ev_timer_stop(root->d->loop, &r->tick);
	LL_DELETE(restores, r);
	msg_free(r->family);
	free(r);
}
