/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks the request to start a job, makes the job and writes its record; see start.h. Enforces the
 * limits on the number of jobs and on the memory for their arguments.
 */
#include "daemon/home/start/start.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/user_share.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/family.h"
#include "daemon/home/job_numbers.h"
#include "daemon/home/job_pids.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/life.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/family_save.h"
#include "daemon/home/start/arguments.h"
#include "daemon/home/start/caller_limits.h"
#include "daemon/home/start/job_admission.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start_order.h"
#include "job/container/descriptor_spec.h"
#include "job/container/job_spec.h"
#include "job/container/private_mounts.h"
#include "job/link/link.h"
#include "policy/family/split.h"
#include "policy/queue/task_ranges.h"

#define JOBS_MAX 16384
#define JOBS_PER_USER 4096 /* or one for each CPU of the cluster, up to the next number */
#define JOBS_PER_USER_MAX (JOBS_MAX / 4 * 3)
#define PRIVATE_MOUNT_NOTICE_MS 10000

static unsigned int jobs_per_user(struct mosixd *d)
{
	struct node_facts facts;
	uint64_t cpus = 0;

	for (const struct node *n = nodes_first(d); n; n = n->hh.next)
		if (gossip_io_facts(n, &facts))
			cpus += howmany(facts.cpus, 1000);
	return (unsigned int)MIN(MAX(cpus, JOBS_PER_USER), JOBS_PER_USER_MAX);
}

int jobs_check_room(struct mosixd *d, uid_t uid, struct err *e)
{
	if (jobs_count(d) >= JOBS_MAX)
		return err_set(e, -EAGAIN, "This node has reached its limit of %u jobs", JOBS_MAX);
	if (uid && jobs_count(d) >= JOBS_PER_USER && jobs_count_user(d, uid) >= jobs_per_user(d))
		return err_set(e, -EAGAIN, "You have reached the limit of %u jobs per user",
			       jobs_per_user(d));
	return 0;
}

/* Limits starting jobs to half of the user's memory share; connections need the other half. */
static int check_bytes(const struct client *c, const Mosix__JobSpec *s, struct err *e)
{
	size_t max = c->share->memory.max / 2;

	if (c->share->starting_bytes + job_arguments_bytes(s) <= max)
		return 0;
	return err_set(e, -EAGAIN,
		       "Cannot start the job now: arguments and environments of your jobs that "
		       "are being started would take more than %zu MiB; try again when some of "
		       "them run",
		       max >> 20);
}

static uint32_t count_tasks(const Mosix__JobSpec *spec)
{
	const Mosix__TaskArray *a = spec->queue ? spec->queue->array : NULL;

	return a ? task_ranges_count((struct task_ranges){a->ranges, a->n_ranges}) : 0;
}

/* An automatic child that gets no number runs at home. */
bool job_awaits_number(struct mosixd *d, const Mosix__JobSpec *spec)
{
	return !spec->automatic &&
	       job_numbers_are_pending(&d->jobs->job_numbers, 1 + count_tasks(spec));
}

/* This precedes placement, because a decision names its job. */
int job_set_number(struct mosixd *d, Mosix__JobSpec *spec, struct err *e)
{
	const uint32_t tasks = count_tasks(spec);
	uint64_t seq;
	int r;

	r = job_numbers_next(&d->jobs->job_numbers, &seq);
	if (r == 0)
		r = job_numbers_skip(&d->jobs->job_numbers, tasks);
	if (r == 0 && seq + tasks > UINT32_MAX)
		r = -EOVERFLOW;
	if (r == 0) {
		spec->job = jobid_make(d->config.self, (uint32_t)seq);
		r = jobs_find(d, spec->job) ? -EEXIST : 0;
	}
	return r < 0 ? err_sys(e, r, "Cannot allocate a job number (see /var/lib/mosix)") : 0;
}

/* @c is the deputy, if the job has one. The process of a split becomes that later. */
static struct job *new_job(struct mosixd *d, const struct client *c, Mosix__JobStart *m,
			   const struct node *n, struct err *e)
{
	uint64_t id = m->spec->job;
	struct job *j;
	int r;

	j = job_add(d, id);
	if (!j) {
		err_sys(e, -ENOMEM, "Cannot start the job");
		return NULL;
	}
	j->copy.gen = 1;
	j->copy.node = n->number;
	j->start_node = n->number;
	j->start.epoch = node_epoch(n);
	j->start_time = (uint64_t)time(NULL);
	j->born_usec = clock_usec();
	spec_command(m->spec, j->command, sizeof(j->command));
	j->spec = steal_ptr(m->spec);
	job_note_node(j);
	r = job_note_cpu(j, node_info(n));
	if (r == 0 && j->spec->split)
		r = process_open(&j->deputy, j->spec->split->pid, j->spec->split->start);
	else if (r == 0 && !j->spec->detach)
		r = process_copy(&j->deputy, &c->process);
	if (r < 0) {
		m->spec = steal_ptr(j->spec);
		job_drop(j);
		err_sys(e, r, "Cannot start the job");
		return NULL;
	}
	if (j->deputy.pid)
		job_watch_deputy(j);
	return j;
}

/* The root of a family stays at home in any case, but its user should know why its children do. */
static int bind_to_private_mounts(const struct mosixd *d, Mosix__JobSpec *s, struct err *e)
{
	struct err why;

	free(steal_ptr(s->private_mount));
	if (job_spec_never_moves(s) || s->restore_file || !private_mounts_find(s, &why))
		return 0;
	if (!job_spec_allows(s, d->config.self))
		return err_set(e, -EINVAL, "The job may not run at home, but %s", why.text);
	s->private_mount = strdup(why.text);
	s->has_home_only = s->home_only = true;
	return 0;
}

/*
 * MPI needs the memory of a resident job's own node, and only a job's own memory is restored
 * exactly. Without a tether, nothing fetches a job for home's IPC.
 */
static void choose_sharing(const Mosix__JobStart *m)
{
	Mosix__JobSpec *s = m->spec;
	const bool is_bound = job_spec_never_moves(s);
	const bool shares = !s->checkpoint_every && (is_bound || !s->resident);

	s->has_home_shm = s->home_shm = s->home_shm || (shares && m->prefers_home_shm);
	s->has_home_ipc = s->home_ipc = shares && !m->own_ipc && (is_bound || s->tethered);
}

int job_check_request(struct client *c, Mosix__JobStart *m, int bundle, struct err *e)
{
	if (!m->spec)
		return err_set(e, -EINVAL, "This request is not valid");
	if (job_spec_inherit(m, bundle, e) < 0 || check_bytes(c, m->spec, e) < 0 ||
	    job_take_scheduling(c, m, e) < 0 || job_spec_check(c, m->spec, e) < 0 ||
	    job_admit_caller(c, m->spec, e) < 0 || family_admit(c, m, e) < 0 ||
	    job_spec_default_network(c->d, m, e) < 0)
		return -EINVAL;
	choose_sharing(m);
	checkpoint_choose_fence(m->spec);
	if (bind_to_private_mounts(c->d, m->spec, e) < 0)
		return -EINVAL;
	return checkpoint_bind_to_home(c->d, m, e);
}

int job_create(struct mosixd *d, const struct client *c, Mosix__JobStart *m, const struct node *n,
	       const struct balance_decision *dec, struct job **ret, struct err *e)
{
	struct job *j = new_job(d, c, m, n, e);
	int r;

	if (!j)
		return -EAGAIN;
	j->placement.by_policy = dec->reason != BALANCE_NOTHING;
	j->placement.best = m->best;
	j->placement.or_home = m->or_home;
	j->placement.claimed_load = dec->load_there;
	r = checkpoint_accept_job(j, m, e);
	if (r >= 0)
		r = job_spec_check_node(j->spec, nodes_find(d, j->copy.node), e);
	if (r >= 0 && j->spec->network)
		r = ASK(d, admit_network, j, e);
	if (r < 0) {
		job_drop(j);
		return r;
	}
	if (m->first_input.len <= LINK_FIRST_INPUT_MAX) {
		j->start.first_input = m->first_input;
		m->first_input = (ProtobufCBinaryData){0};
	}
	job_charge_bytes(j, job_arguments_bytes(j->spec) + j->start.first_input.len);
	*ret = j;
	return 0;
}

/* Makes all checks before a record is written. Returns the new job, or NULL with @e set. */
static struct job *accept_job(struct client *c, Mosix__JobStart *m, int bundle,
			      struct balance_decision *dec, struct err *e)
{
	struct node *n = NULL;
	struct job *j = NULL;

	if (jobs_check_room(c->d, c->uid, e) < 0 || job_check_request(c, m, bundle, e) < 0 ||
	    (!m->spec->detach && client_check_stay(c, e) < 0) || job_pids_choose(m, e) < 0 ||
	    job_set_number(c->d, m->spec, e) < 0 || job_choose_node(c->d, m, &n, dec, e) < 0)
		return NULL;
	if (m->spec->automatic && (n->self || family_save_is_closed(m->spec->parent))) {
		family_add_stayer(c);
		err_set(e, 0, "Home is the best node");
		return NULL;
	}
	return job_create(c->d, c, m, n, dec, &j, e) < 0 ? NULL : j;
}

/*
 * Away from a terminal, a job that names the mount is not told: it could run nowhere else. Nor is
 * each line of a batch.
 */
static void tell_of_private_mount(struct job *j)
{
	static struct {
		uint32_t uid;
		int64_t until_ms;
	} told;
	const Mosix__JobSpec *s = j->spec;
	struct err e;

	if (!s->private_mount || s->parent)
		return;
	if (s->stdio[STDERR_FILENO] != MOSIX__STDIO_KIND__STDIO_TTY &&
	    ((told.uid == s->uid && clock_ms() < told.until_ms) ||
	     private_mounts_find(s, &e) == PRIVATE_MOUNT_NAMED))
		return;
	told.uid = s->uid;
	told.until_ms = clock_ms() + PRIVATE_MOUNT_NOTICE_MS;
	err_set(&e, 0, "the job stays at home, because %s", s->private_mount);
	deputy_send_notice(j, e.text);
}

void job_launch(struct job *j, struct client *c, int *bundle, const struct balance_decision *dec)
{
	struct err e;
	int r;

	if (bundle && descriptor_spec_first_real(j->spec) >= 0)
		j->start.bundle = steal_fd(bundle);
	if (c)
		deputy_attach(j, c);
	r = job_write_record(j);
	if (r < 0) {
		err_sys(&e, r, "Cannot write the job's record (see /run/mosix)");
		job_start_failed(j, NEVER_RAN_FOR_HOME, EXIT_FAILED, e.text);
		return;
	}
	job_note_placement(j, dec);
	tell_of_private_mount(j);
	job_arm_start_timeout(j);
	if (j->spec->network)
		PUBLISH(j->d, network_wanted, j);
	else
		JOB_STEP(j, BEGIN);
}

void job_start(struct client *c, Mosix__JobStart *m, int *bundle)
{
	struct balance_decision dec;
	struct job *j;
	struct err e;

	FAIL_POINT("daemon/job/start");
	j = accept_job(c, m, *bundle, &dec, &e);
	if (j)
		job_launch(j, c, bundle, &dec);
	else
		deputy_refuse(c, 0, e.text);
}

/* A child that spreads in turn obeys the lock of its parent job too. */
static bool is_locked(const struct job *host)
{
	const struct job *root = jobs_find(host->d, host->spec->parent);

	return host->spec->lock || (root && root->spec->lock);
}

void job_start_split(struct mosixd *d, uint64_t root, Mosix__JobStart *m)
{
	const struct job *parent = jobs_find(d, root);
	struct balance_decision dec;
	struct node *n = NULL;
	struct job *j;
	struct err e;

	if (!parent || parent->life.is_killed || job_is_frozen(parent, JOB_HELD) ||
	    family_save_is_closed(m->spec->parent) || is_locked(parent) || d->admin.stay ||
	    private_mounts_find(parent->spec, &e) || jobs_check_room(d, m->spec->uid, &e) < 0 ||
	    job_pids_choose(m, &e) < 0 || job_set_number(d, m->spec, &e) < 0 ||
	    job_choose_node(d, m, &n, &dec, &e) < 0 || n->self)
		return;
	j = new_job(d, NULL, m, nodes_find(d, d->config.self), &e);
	if (!j)
		return;
	j->split.target = n->number;
	j->split.skips_rounds = split_skips_rounds(m->rivals, j->spec->memory_hint);
	if (job_write_record(j) < 0) {
		job_start_failed(j, NEVER_RAN_FOR_HOME, EXIT_FAILED,
				 "Cannot write the job's record (see /run/mosix)");
		return;
	}
	job_arm_start_timeout(j);
	JOB_STEP(j, BEGIN);
}
