/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts a job at its home: checks the request, numbers the job, writes its record, sends
 * GuestStart to the chosen node (which may be this one), and replies to the deputy. Enforces the
 * limits on the number of jobs and on the memory for their arguments, and kills a job that does not
 * start in time.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/clients.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/user_share.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/deputy.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/ended_jobs.h"
#include "daemon/home/family.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/saved/family_save.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/parking.h"
#include "daemon/mfs/barrier.h"
#include "daemon/mfs/sealed_trees.h"
#include "job/container/descriptor_spec.h"
#include "job/container/job_spec.h"
#include "job/container/private_mounts.h"
#include "policy/family/split.h"

#define JOBS_MAX 16384
#define JOBS_PER_USER 4096
#define PRIVATE_MOUNT_NOTICE_MS 10000
#define START_SECONDS TEST_NUMBER("job/start-seconds", 30)
/* Overhead of each argument: its entry in the list and the header of malloc(). */
#define STRING_BYTES 48

/* True if no command waits to hear whether the job starts. */
static bool is_unattended(const struct job *j)
{
	return j->spec->queue && j->spec->detach;
}

/* After a power cut, such a job would start a second time if it had no record. */
static bool needs_record_first(const struct job *j)
{
	return is_unattended(j) || j->spec->ended_job;
}

void job_send_start_result(struct job *j, uint32_t status, const char *text)
{
	Mosix__JobStartResult m = MOSIX__JOB_START_RESULT__INIT;

	m.has_job = m.has_error = m.has_node = true;
	m.job = j->id;
	m.error = status;
	m.text = (char *)text;
	m.node = j->copy.node;
	m.has_signal = status && WIFSIGNALED(j->end.status);
	m.signal = WTERMSIG(j->end.status);
	m.has_descriptors = m.descriptors = j->spec->n_descriptors > 0;
	m.has_never_ran = m.never_ran = j->never_ran;
	if (j->start.lacked_memory)
		m.warning = (char *)"the job starts although the memory that it declares is not "
				    "free, so it may be frozen or parked; with -q it would wait";
	notices_keep(j, m.warning);
	if (j->client)
		conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_JOB_START_RESULT, &m.base, -1);
}

static void free_list(ProtobufCBinaryData **list, size_t *count)
{
	for (size_t i = 0; i < *count; i++)
		free((*list)[i].data);
	free(*list);
	*list = NULL;
	*count = 0;
}

static void free_args(struct job *j)
{
	free_list(&j->spec->argv, &j->spec->n_argv);
	free_list(&j->spec->envp, &j->spec->n_envp);
	descriptor_spec_drop_paths(j->spec);
}

static size_t list_bytes(const ProtobufCBinaryData *list, size_t count)
{
	size_t n = 0;

	for (size_t i = 0; i < count; i++)
		n += list[i].len + STRING_BYTES;
	return n;
}

static size_t args_bytes(const Mosix__JobSpec *s)
{
	size_t n = list_bytes(s->argv, s->n_argv) + list_bytes(s->envp, s->n_envp);

	for (size_t i = 0; i < s->n_descriptors; i++)
		n += s->descriptors[i]->path.len;
	return n;
}

void job_charge_bytes(struct job *j, size_t bytes)
{
	if (bytes == j->start.spec_bytes)
		return;
	user_share_charge_start(&j->d->clients.users, j->spec->uid, j->start.spec_bytes, bytes);
	j->start.spec_bytes = bytes;
}

/* Frees and uncharges arguments and environment once no GuestStart is due or in flight. */
static void drop_args(struct job *j)
{
	free_args(j);
	job_charge_bytes(j, 0);
}

void jobs_take_bundle(struct mosixd *d, uint64_t job, int *ret_fd)
{
	struct job *j = jobs_find(d, job);

	if (j)
		*ret_fd = steal_fd(&j->start.bundle);
}

/* Drops the descriptors and PIDs of a job that starts on a node which is too old for them. */
static void fit_descriptors(struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	if (j->spec->restore_file || !n || !node_info(n) || node_info(n)->descriptors)
		return;
	descriptor_spec_drop(j->spec);
	j->spec->has_pid = j->spec->has_parent_pid = false;
	j->spec->pid = j->spec->parent_pid = 0;
	msg_free(steal_ptr(j->spec->pids));
}

void job_started(struct job *j)
{
	if (j->state != MOSIX__JOB_STATE__JOB_STARTING)
		return;
	ev_timer_stop(j->d->loop, &j->start.timer);
	drop_args(j);
	fit_descriptors(j);
	job_set_state(j, MOSIX__JOB_STATE__JOB_RUNNING);
	if (job_write_record(j) < 0)
		log_err("Job %s: cannot write its record", jobid_str(j->id).s);
	if (!j->spec->automatic)
		log_info("Job %s (%s) of user %u runs on %s", jobid_str(j->id).s, j->spec->name,
			 j->spec->uid, node_title(j->d, j->copy.node));
	j->d->counters.started[j->copy.node != j->d->config.self]++;
	former_job_abandon(j);
	/* Confirm the start of a detached job only when its record is on disk. */
	if (j->record.pending_writes)
		j->record.withholds_start = true;
	else
		job_send_start_result(j, 0, NULL);
	job_send_settings(j);
	job_link_update(j);
}

void job_end_start(struct job *j, uint32_t status, const char *text)
{
	if (j->copy.node)
		log_info("Job %s was not started: %s", jobid_str(j->id).s, text);
	ev_timer_stop(j->d->loop, &j->start.timer);
	job_search_end(j);
	drop_args(j);
	job_set_state(j, MOSIX__JOB_STATE__JOB_ENDED);
	j->end.status = status;
	snprintf(j->end.reason, sizeof(j->end.reason), "%s", text ? text : "");
	PUBLISH(j->d, job_ending, j);
	if (j->end.returns) {
		deputy_send_waits(j->client, j->id, 0, false);
	} else {
		job_send_start_result(j, WIFEXITED(status) ? WEXITSTATUS(status) : 128 + status,
				      text);
		job_waiters_notify(j);
	}
	if (is_unattended(j))
		j->record.has_end = job_write_record(j) >= 0;
	PUBLISH(j->d, job_ended, j);
	if (is_unattended(j))
		job_archive_end(j);
	else
		job_forget(j);
}

void job_start_failed(struct job *j, uint32_t status, const char *text)
{
	job_end_start(j, status << 8, text);
}

int jobs_on_start_result(struct mosixd *d, uint32_t from, Mosix__GuestStartResult *m)
{
	struct job *j = jobs_find(d, m->job);
	struct node *n = nodes_find(d, from);
	uint32_t status = EXIT_FAILED;
	char text[ERR_MAX];
	struct err e;

	if (!j || j->copy.node != from || j->copy.gen != m->gen)
		return 0;
	if (job_is_parked(j)) {
		parking_on_start_result(j, m);
		return 0;
	}
	if (j->state != MOSIX__JOB_STATE__JOB_STARTING) {
		if (j->state == MOSIX__JOB_STATE__JOB_RUNNING && j->spec->checkpoint_every)
			recovery_started(j, m);
		return 0;
	}
	node_take_load(n, m->load);
	if (!m->error && !m->exec_error) {
		/* The node's CPU was unknown if there was no link when the job was placed. */
		if (n)
			(void)job_note_cpu(j, node_info(n));
		if (n && node_info(n) && !node_info(n)->descriptors)
			j->spec->shares_run = false;
		j->start.lacked_memory = m->lacks_memory && !j->spec->automatic;
		job_started(j);
		save_notice_restored(j);
		if (j->killed)
			job_send_kill(j);
		else if (job_spec_check_node(j->spec, n, &e) < 0)
			job_kill(j, e.text); /* it runs in the node's network */
		return 0;
	}
	if (m->refused && !j->killed &&
	    (job_start_elsewhere(j, m->text) ||
	     (n && m->error == EAGAIN && job_start_despite_load(j, n))))
		return 0;
	j->never_ran = !m->pid;
	j->queued.own_fault = m->own_fault || (j->spec->restore_file && !m->refused);
	if (m->exec_error)
		status = m->exec_error == ENOENT ? EXIT_NOT_FOUND : EXIT_CANNOT_RUN;
	if (m->text && m->text[0])
		snprintf(text, sizeof(text), "%s", m->text);
	else
		snprintf(text, sizeof(text), "%s: %s", j->spec->name,
			 strerror(m->exec_error ? m->exec_error : m->error));
	job_start_failed(j, status, text);
	return 0;
}

/* Counts ticks, so that a hang of this node does not use the time up either. */
static void on_start_tick(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct job *j = w->data;
	const struct node *n = nodes_find(j->d, j->copy.node);
	char text[ERR_MAX];

	/* After an outage, the node's list says whether the job has begun; or the node dies. */
	if (n && (!node_is_linked(n) || n->link_epoch != j->start.wait.epoch)) {
		j->start.wait.epoch = n->link_epoch;
		j->start.wait.seconds = 0;
	}
	if (++j->start.wait.seconds < START_SECONDS)
		return;
	ev_timer_stop(loop, w);
	snprintf(text, sizeof(text), "%s did not start the job within %u s; try another node",
		 node_title(j->d, j->copy.node), START_SECONDS);
	if (recovery_takes_family_back(j, text))
		return;
	job_kill(j, text);
	job_send_start_result(j, EXIT_FAILED, text);
	drop_args(j);
}

static void describe_unreachable(const struct node *n, char text[ERR_MAX])
{
	snprintf(text, ERR_MAX, "%s cannot be reached%s%.300s (see mosixctl nodes)",
		 node_title(n->d, n->number), n->link_problem[0] ? ": " : "", n->link_problem);
}

void jobs_link_failed(struct node *n)
{
	char text[ERR_MAX];
	struct job *j, *tmp;

	describe_unreachable(n, text);
	HASH_ITER (hh, n->d->jobs->table, j, tmp) {
		/* A GuestStart that went over an earlier link may have arrived. */
		if (j->state != MOSIX__JOB_STATE__JOB_STARTING || j->copy.node != n->number ||
		    j->start.epoch != node_epoch(n))
			continue;
		if (!j->killed && job_start_elsewhere(j, text))
			continue;
		j->never_ran = true;
		job_start_failed(j, EXIT_FAILED, text);
	}
}

/* ------------------------------------------------------------------ the request */

int jobs_check_room(struct mosixd *d, uid_t uid, struct err *e)
{
	if (jobs_count(d) >= JOBS_MAX)
		return err_set(e, -EAGAIN, "This node has reached its limit of %u jobs", JOBS_MAX);
	if (uid && jobs_count(d) >= JOBS_PER_USER && jobs_count_user(d, uid) >= JOBS_PER_USER)
		return err_set(e, -EAGAIN, "You have reached the limit of %u jobs per user",
			       JOBS_PER_USER);
	return 0;
}

/* Limits starting jobs to half of the user's memory share; connections need the other half. */
static int check_bytes(const struct client *c, const Mosix__JobSpec *s, struct err *e)
{
	size_t max = c->share->memory.max / 2;

	if (c->share->starting_bytes + args_bytes(s) <= max)
		return 0;
	return err_set(e, -EAGAIN,
		       "Cannot start the job now: arguments and environments of your jobs that "
		       "are being started would take more than %zu MiB; try again when some of "
		       "them run",
		       max >> 20);
}

/* This precedes placement, because a decision names its job. */
int job_set_number(struct mosixd *d, Mosix__JobSpec *spec, struct err *e)
{
	uint64_t seq;
	int r;

	r = job_numbers_next(&d->jobs->job_numbers, &seq);
	if (r == 0 && seq > UINT32_MAX)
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
		r = process_open_peer(&j->deputy, client_fd(c));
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

static int send_start(struct job *j)
{
	Mosix__GuestStart m = MOSIX__GUEST_START__INIT;
	const struct node *n = nodes_find(j->d, j->copy.node);
	int r;

	/* The link may have changed while the start waited, and its list would lack the copy. */
	if (n)
		j->start.epoch = node_epoch(n);
	m.has_grant = j->state == MOSIX__JOB_STATE__JOB_STARTING && j->queued.grant;
	m.grant = j->queued.grant;
	m.has_job = m.has_gen = m.has_placed = m.has_claimed_load = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	m.spec = j->spec;
	sealed_trees_update(j->d, m.spec);
	m.placed = j->placement.by_policy && j->copy.node != j->d->config.self;
	m.claimed_load = j->placement.claimed_load;
	r = job_note_start(j);
	return r < 0 ? r : checkpoint_send_start(j, &m);
}

static void on_send_failed(struct job *j, int r)
{
	const struct node *n = nodes_find(j->d, j->copy.node);
	struct err e;

	if (job_start_elsewhere(j, "the link to it is down"))
		return;
	if (n && r == -ENOTCONN)
		describe_unreachable(n, e.text);
	else
		err_sys(&e, r, "Cannot start the job on %s", node_title(j->d, j->copy.node));
	j->never_ran = true;
	job_end(j, NULL, e.text);
}

static void on_start_is_due(struct mosixd *d, uint64_t job, uint64_t gen)
{
	struct job *j = jobs_find(d, job);
	int r;

	if (!j || j->state == MOSIX__JOB_STATE__JOB_ENDED || j->copy.gen != gen)
		return;
	/* Without a link the kill went nowhere, and no node reports a copy that it never got. */
	if (j->killed) {
		if (j->state == MOSIX__JOB_STATE__JOB_STARTING)
			job_end(j, NULL, "The job was killed before it started");
		return;
	}
	r = send_start(j);
	if (r < 0)
		on_send_failed(j, r);
}

static void on_barrier_passed(struct mosixd *d, uint64_t job, uint64_t gen)
{
	const struct job *j = jobs_find(d, job);

	if (j && !link_wait(nodes_find(d, j->copy.node), on_start_is_due, job, gen))
		on_start_is_due(d, job, gen);
}

/* After a move the job would use home's mount, which may miss its new files for a minute. */
static int lock_to_own_nfs(struct job *j)
{
	if (!j->spec->n_nfs_mounts || j->spec->restore_file || j->copy.node == j->d->config.self)
		return 0;
	j->spec->has_lock = j->spec->lock = true;
	return job_write_record(j);
}

/* Another node must first see the earlier changes to this node's files (daemon/mfs/barrier.h). */
int job_send_start(struct job *j)
{
	const int r = lock_to_own_nfs(j);

	if (r < 0)
		return r;
	if (j->copy.node != j->d->config.self &&
	    mfs_barrier_polling(j->d, on_barrier_passed, j->id, j->copy.gen))
		return 0;
	if (link_wait(nodes_find(j->d, j->copy.node), on_start_is_due, j->id, j->copy.gen))
		return 0;
	return send_start(j);
}

/* The deputy of an automatic child runs its program at home, and the queue has its own way. */
bool job_start_again(struct job *j)
{
	if (!j->never_ran || j->killed || j->spec->queue || j->spec->restore_file ||
	    !j->spec->n_argv)
		return false;
	j->never_ran = false;
	job_arm_start_timeout(j);
	if (job_start_elsewhere(j, "its start was lost with the link") ||
	    (!j->spec->automatic && job_send_start(j) >= 0))
		return true;
	j->never_ran = true;
	return false;
}

void job_arm_start_timeout(struct job *j)
{
	/* A large checkpoint takes long to restore, so only its worker watches for a stall. */
	if (j->spec->restore_file || needs_record_first(j))
		return;
	ev_timer_stop(j->d->loop, &j->start.timer);
	j->start.wait.seconds = 0;
	timer_start(j->d->loop, &j->start.timer, on_start_tick, j, 1.0, 1.0);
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

/* A checkpoint cannot hold home's IPC, so a job with a series has its own. */
static void choose_ipc(const Mosix__JobStart *m)
{
	Mosix__JobSpec *s = m->spec;

	s->has_home_ipc = s->home_ipc =
		job_spec_never_moves(s) && !s->checkpoint_every && !m->own_ipc;
}

int job_check_request(struct client *c, Mosix__JobStart *m, int bundle, struct err *e)
{
	if (!m->spec)
		return err_set(e, -EINVAL, "This request is not valid");
	if (job_spec_inherit(m, bundle, e) < 0 || check_bytes(c, m->spec, e) < 0 ||
	    job_spec_check(c, m->spec, e) < 0 || family_admit(c, m, e) < 0 ||
	    job_spec_default_network(c->d, m, e) < 0)
		return -EINVAL;
	choose_ipc(m);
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
	fit_descriptors(j);
	r = checkpoint_accept_job(j, m, e);
	if (r >= 0)
		r = job_spec_check_node(j->spec, nodes_find(d, j->copy.node), e);
	if (r >= 0 && j->spec->network)
		r = ASK(d, admit_network, j, e);
	if (r < 0) {
		job_drop(j);
		return r;
	}
	job_charge_bytes(j, args_bytes(j->spec));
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

void job_begin(struct job *j)
{
	int r;

	j->queued.awaits_record = needs_record_first(j) && j->record.pending_writes;
	if (j->queued.awaits_record)
		return;
	FAIL_POINT("daemon/job/recorded");
	r = job_send_start(j);
	if (r < 0)
		on_send_failed(j, r);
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
		j->never_ran = j->queued.awaits_record = true;
		job_start_failed(j, EXIT_FAILED, e.text);
		return;
	}
	job_note_placement(j, dec);
	tell_of_private_mount(j);
	job_arm_start_timeout(j);
	if (j->spec->network)
		PUBLISH(j->d, network_wanted, j);
	else
		job_begin(j);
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

void job_start_split(struct mosixd *d, uint64_t root, Mosix__JobStart *m)
{
	const struct job *parent = jobs_find(d, root);
	struct balance_decision dec;
	struct node *n = NULL;
	struct job *j;
	struct err e;

	if (!parent || parent->killed || family_is_frozen(parent) || parent->awaits_memory ||
	    family_save_is_closed(root) || parent->spec->lock || d->admin.stay ||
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
		job_start_failed(j, EXIT_FAILED, "Cannot write the job's record (see /run/mosix)");
		return;
	}
	job_arm_start_timeout(j);
	job_begin(j);
}
