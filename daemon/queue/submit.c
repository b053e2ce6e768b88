/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes new jobs into the queue; see submit.h. */
#include "daemon/queue/submit.h"

#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/need.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/jobs.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start.h"
#include "daemon/queue/arrays.h"
#include "daemon/queue/deputies.h"
#include "daemon/queue/turns.h"
#include "policy/queue/task_ranges.h"

#define AFTER_MAX 1000
#define RETRIES_MAX 100
#define SPEC_BYTES_MAX (64u << 10)

/* A job in LIFE_SUBMITTED, which nothing else frees. */
static struct submission {
	struct waiting_job *job;
	uint64_t write;           /* serial of its record */
	uint64_t client, request; /* their serials */
	struct submission *prev, *next;
} *unconfirmed;

int32_t submit_rank(uint32_t uid, int32_t priority)
{
	return uid ? MIN(priority, 0) : priority;
}

/* Home replaces or checks some fields of a detached job only at its start. */
static bool is_oversized(Mosix__JobSpec s)
{
	s.n_argv = s.n_envp = s.n_groups = s.n_session_groups = 0;
	return mosix__job_spec__get_packed_size(&s) > SPEC_BYTES_MAX;
}

static uint32_t count_tasks(const Mosix__TaskArray *a)
{
	return task_ranges_count((struct task_ranges){a->ranges, a->n_ranges});
}

static bool has_valid_shape(const Mosix__JobStart *m)
{
	const Mosix__JobSpec *s = m->spec;
	const Mosix__QueueOptions *q = s->queue;

	if (q->array && (q->array->base.n_unknown_fields || !count_tasks(q->array) || !s->detach ||
			 s->restore_file || s->checkpoint_file))
		return false;
	if (q->nodes > 1 && (q->nodes > NEED_NODES_MAX || s->home_only || (m->node && *m->node)))
		return false;
	return q->gpus <= CARDS_MAX && q->tasks <= UINT16_MAX &&
	       !(q->gpu_model && strlen(q->gpu_model) >= NEED_MODEL_SIZE) &&
	       q->n_after_any <= q->n_after && (!q->may_requeue || (s->detach && !s->restore_file));
}

static int check_options(const Mosix__JobStart *m, struct err *e)
{
	const Mosix__JobSpec *s = m->spec;
	const Mosix__QueueOptions *q = s->queue;

	if (m->or_home)
		return err_set(e, -EINVAL, "--queue excludes --or-home; add this node to --on");
	if (s->private_mount && q->nodes > 1)
		return err_set(e, -EINVAL, "the job must stay at home, because %s",
			       s->private_mount);
	if (!has_valid_shape(m) || q->base.n_unknown_fields || q->cpus > NEED_CPUS_MAX ||
	    q->priority > PRIORITY_MAX || q->priority < -PRIORITY_MAX || q->n_after > AFTER_MAX ||
	    q->retries > RETRIES_MAX || (q->retries && (!s->detach || s->restore_file)) ||
	    s->automatic || (s->detach && (s->n_descriptors || is_oversized(*s))) ||
	    (s->network && s->network->service))
		return err_set(e, -EINVAL, "the job's options for the queue are not valid");
	return 0;
}

static int check_after(struct mosixd *d, const Mosix__JobSpec *s, struct err *e)
{
	for (size_t i = 0; i < s->queue->n_after; i++) {
		const uint64_t job = s->queue->after[i];

		if (jobid_home(job) != d->config.self)
			return err_set(e, -EINVAL,
				       "--after needs a job of this node; submit on %s to wait "
				       "for job %s",
				       node_title(d, jobid_home(job)), jobid_str(job).s);
		if (turns_outcome(d, job, s->uid) == OUTCOME_UNKNOWN)
			return err_set(e, -ESRCH,
				       "--after: there is no job %s; exit statuses are kept for a "
				       "week",
				       jobid_str(job).s);
	}
	return 0;
}

static size_t count_job(const uint64_t *list, size_t count, uint64_t job)
{
	size_t found = 0;

	for (size_t i = 0; i < count; i++)
		found += list[i] == job;
	return found;
}

/* A job that both --after and --after-any name must succeed. `after` lists it for each of them. */
static void prefer_after(Mosix__QueueOptions *q)
{
	for (size_t i = q->n_after_any; i-- > 0;) {
		const uint64_t job = q->after_any[i];

		if (count_job(q->after, q->n_after, job) >
		    count_job(q->after_any, q->n_after_any, job))
			q->after_any[i] = q->after_any[--q->n_after_any];
	}
}

/* Returns the last known CPUs of @n, or 0 if they are not known. */
static uint32_t count_cpus(const struct node *n)
{
	struct node_facts f;

	return howmany(gossip_io_facts(n, &f) && f.cpus ? f.cpus : n->load.cpus, 1000);
}

/* Refuses a job that would wait for ever. A node that is down counts, since it may come back. */
static int check_cpus(struct mosixd *d, Mosix__JobSpec *s, uint32_t only, struct err *e)
{
	uint32_t most = 0, lesser = 0;

	for (struct node *n = nodes_first(d); n; n = n->hh.next) {
		if (!node_is_listed(n) ||
		    !(only ? n->number == only : job_spec_allows(s, n->number)))
			continue;
		if (count_cpus(n) >= s->queue->cpus && job_spec_avoids_cpu(s, n)) {
			lesser = n->number;
			continue;
		}
		if (!count_cpus(n) || count_cpus(n) >= s->queue->cpus)
			return 0;
		most = MAX(most, count_cpus(n));
	}
	if (lesser && job_spec_accept_lesser_cpu(s))
		return 0;
	if (lesser)
		return err_set(e, -EINVAL, "%s has %u CPUs, but " JOB_OTHER_CPU,
			       node_title(d, lesser), s->queue->cpus);
	if (!most)
		return err_set(
			e, -ENOTSUP,
			"no node that the job may run on is in the cluster; see mosixctl nodes");
	return err_set(
		e, -EINVAL,
		"no node that the job may run on has %u CPUs; ask for at most %u with --cpus",
		s->queue->cpus, most);
}

/* A node whose GPUs are not known counts, like one that is down. */
static bool may_have_gpus(const struct node *n, const struct need *need)
{
	struct node_facts f;
	struct cards cards;

	if (!need->gpus)
		return true;
	if (!node_info(n) || (!node_is_linked(n) && !node_info(n)->n_gpus))
		return !gossip_io_facts(n, &f) || !f.cpus || f.flags & NODE_HAS_GPUS;
	cards_from_wire(node_info(n), &cards);
	return cards_choose(&cards, UINT64_MAX, need) != 0;
}

/* Refuses a job that would wait for ever for its GPUs or its nodes. */
static int check_nodes(struct mosixd *d, const Mosix__JobSpec *s, uint32_t only, struct err *e)
{
	const struct need need = need_of_spec(s);
	uint32_t count = 0;

	if (!need.gpus && s->queue->nodes <= 1)
		return 0;
	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		count += node_is_listed(n) &&
			 (only ? n->number == only : job_spec_allows(s, n->number)) &&
			 (!count_cpus(n) || count_cpus(n) >= need.cpus) && may_have_gpus(n, &need);
	if (!count && need.gpus)
		return err_set(e, -EINVAL,
			       "no node that the job may run on has %u GPU%s%s%s; mosixctl nodes "
			       "shows what there is",
			       need.gpus, need.gpus == 1 ? "" : "s",
			       *need.gpu_model ? " of the model " : "", need.gpu_model);
	if (count < s->queue->nodes)
		return err_set(
			e, -EINVAL,
			"only %u of the nodes can take the job; ask for no more with --nodes",
			count);
	return 0;
}

static int set_default_output(Mosix__JobSpec *s, struct err *e)
{
	char *name;

	if (!s->detach || s->has_output || s->restore_file)
		return 0;
	if (asprintf(&name, "mosix-%s%s.out", jobid_str(s->job).s, s->queue->array ? "_%a" : "") <
	    0)
		return err_sys(e, -ENOMEM, "cannot queue the job");
	s->has_output = true;
	s->output = (ProtobufCBinaryData){strlen(name), (uint8_t *)name};
	return 0;
}

static int disk_error(int error, struct err *e)
{
	return err_sys(e, error, "cannot queue the job, because mosixd cannot write " QUEUE_FILE);
}

static int add_job(struct client *c, Mosix__JobStart *m, struct err *e)
{
	_cleanup_free_ struct submission *fresh = malloc(sizeof(*fresh));
	Mosix__JobSpec *s = m->spec;
	struct submission *x;
	struct waiting_job *w;
	uint32_t node;
	int r;

	if (!fresh || waiting_disk_error() < 0)
		return disk_error(fresh ? waiting_disk_error() : -ENOMEM, e);
	s->queue->rank = submit_rank(c->uid, s->queue->priority);
	if ((!s->detach && client_check_stay(c, e) < 0) ||
	    job_check_placement(c->d, m, &node, e) < 0 || check_cpus(c->d, s, node, e) < 0 ||
	    check_after(c->d, s, e) < 0 || waiting_check_limits(c->uid, e) < 0 ||
	    check_nodes(c->d, s, node, e) < 0 ||
	    (s->queue->array &&
	     waiting_charge_tasks(c->uid, count_tasks(s->queue->array), e) < 0) ||
	    job_set_number(c->d, s, e) < 0 || set_default_output(s, e) < 0)
		return -EINVAL;
	prefer_after(s->queue);
	w = waiting_add(m, node, &c->process, e);
	if (!w)
		return -ENOMEM;
	r = turns_watch(c->d, w);
	if (r < 0) {
		turns_forget(c->d, w);
		return err_sys(e, r, "cannot queue the job (use --detach for thousands of jobs)");
	}
	deputies_attach(w, c);
	deputies_note_family(w, c, m->pid);
	c->pending_requests++;
	x = steal_ptr(fresh);
	*x = (struct submission){
		.job = w, .write = waiting_hurry(), .client = c->serial, .request = m->serial};
	DL_APPEND(unconfirmed, x);
	return 0;
}

static int take_request(struct client *c, Mosix__JobStart *m, int *bundle, struct err *e)
{
	struct waiting_job *w = m->spec->detach ? NULL : deputies_find_job(c->process.pid);

	if (w && w->record->uid == c->uid) {
		deputies_note_family(w, c, m->pid); /* a restart of the daemon forgets it */
		if (turns_bar_deputy(w, c))
			return 0;
	}
	if (job_check_request(c, m, *bundle, e) < 0 || check_options(m, e) < 0)
		return -EINVAL;
	if (w && w->record->uid == c->uid) {
		turns_on_deputy(w, c, m, bundle);
		return 0;
	}
	if (m->waiting_job)
		return err_set(e, -ESRCH, "job %s was ended while it waited",
			       jobid_str(m->waiting_job).s);
	return add_job(c, m, e);
}

void submit_job(struct client *c, Mosix__JobStart *m, int *bundle)
{
	struct err e;

	if (take_request(c, m, bundle, &e) < 0)
		deputy_refuse(c, m->serial, e.text);
}

void submit_on_written(void *daemon, uint64_t serial, int error)
{
	struct err e;

	while (unconfirmed && (unconfirmed->write <= serial || error < 0)) {
		_cleanup_free_ struct submission *x = unconfirmed;
		struct client *c = clients_find(daemon, x->client);

		DL_DELETE(unconfirmed, x);
		if (c)
			c->pending_requests--;
		if (error < 0) {
			disk_error(error, &e);
			deputy_refuse(c, x->request, e.text);
			turns_forget(daemon, x->job);
		} else {
			deputy_send_waits(c, x->job->record->job, x->request, false);
			turns_accept(daemon, x->job);
			arrays_review(daemon);
		}
	}
}
