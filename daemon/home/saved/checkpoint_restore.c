/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks the checkpoint options of a new job, and completes a job that is restored from the head of
 * its checkpoint file, for start.c (checkpoints.h). Home trusts a head only after verifying its
 * signature, and refuses a caller who is not in all groups of the saved job. The job starts at home
 * if the node that placement chose cannot take it, and stays there if it has no system call filter.
 */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "ckpt/checkpoint/child_files.h"
#include "ckpt/process/verify_report.h"
#include "ckpt/state/bound_names.h"
#include "common/checkpoint/head.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/dead_nodes.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/mount_news.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/record.h"
#include "daemon/home/saved/checkpoint_key.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/saved/save_notice.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start_order.h"
#include "job/container/descriptor_spec.h"
#include "job/container/job_spec.h"

#define KEEP_DEFAULT 2u
#define ONLY_CHILD                                                                             \
	"this file holds only a child of a job with --spread; restore the checkpoint without " \
	"'" CHILD_FILE_INFIX "' in its name"
#define SHARED_OUTPUT "the saved family ran with --same-output; restore it likewise"

static int check_options(const Mosix__JobSpec *s, struct err *e)
{
	const bool recovers = s->recover && !s->parent;

	if (checkpoint_path_is_bad(s->checkpoint_file) || checkpoint_path_is_bad(s->restore_file) ||
	    s->has_restore_id || s->has_unfiltered || s->has_former_job || s->former_output ||
	    s->n_earlier_jobs || s->checkpoint_keep > CHECKPOINT_KEEP_MAX ||
	    (recovers && !s->detach) || (!s->checkpoint_every && (recovers || s->checkpoint_file)))
		return err_set(e, -EINVAL, "The job's checkpoint options are not valid");
	return 0;
}

void checkpoint_choose_fence(Mosix__JobSpec *s)
{
	s->has_fence = s->detach || s->checkpoint_every;
	if (s->has_fence)
		arc4random_buf(&s->fence, sizeof(s->fence));
}

static int complete_series(struct job *j, struct err *e)
{
	Mosix__JobSpec *s = j->spec;
	char path[PATH_MAX + 64];

	/* Up to 0.9.0, a waiting job got none. */
	if (!s->has_fence)
		checkpoint_choose_fence(s);
	s->has_checkpoint_keep = true;
	s->checkpoint_keep = s->checkpoint_keep ? s->checkpoint_keep : KEEP_DEFAULT;
	snprintf(path, sizeof(path), "%.*s/mosix-%s.ckpt", (int)s->cwd.len,
		 (const char *)s->cwd.data, jobid_str(j->id).s);
	if (!s->checkpoint_file)
		s->checkpoint_file = strdup(path);
	if (!s->checkpoint_file)
		return err_sys(e, -ENOMEM, "Cannot start the job");
	for (const struct job *o = jobs_first(j->d); o; o = o->hh.next) {
		if (o != j && !job_has_ended(o) && o->spec->uid == s->uid &&
		    o->spec->checkpoint_file &&
		    strcmp(o->spec->checkpoint_file, s->checkpoint_file) == 0)
			return err_set(e, -EBUSY,
				       "Job %s writes its checkpoints to %s; choose another file",
				       jobid_str(o->id).s, s->checkpoint_file);
	}
	return 0;
}

/* ------------------------------------------------------------------ the head */

static int check_group(const Mosix__JobSpec *caller, uint32_t gid, struct err *e)
{
	bool found = caller->gid == gid;

	for (size_t i = 0; !found && i < caller->n_groups; i++)
		found = caller->groups[i] == gid;
	return found ? 0 : err_set(e, -EPERM, "The saved job is in group %u, and you are not", gid);
}

int checkpoint_check_groups(const Mosix__JobSpec *caller, const Mosix__JobSpec *saved,
			    struct err *e)
{
	int r = check_group(caller, saved->gid, e);

	for (size_t i = 0; r == 0 && i < saved->n_groups; i++)
		r = check_group(caller, saved->groups[i], e);
	return r;
}

/*
 * Checks that the caller is in all groups of the saved job, because the restored processes get them
 * back, and that the standard streams match.
 */
static int check_caller(const Mosix__JobSpec *caller, const Mosix__JobSpec *saved, struct err *e)
{
	int r = checkpoint_check_groups(caller, saved, e);

	if (r == 0 && (memcmp(caller->stdio, saved->stdio, 3 * sizeof(*saved->stdio)) != 0 ||
		       caller->err_to_out != saved->err_to_out ||
		       descriptor_spec_streams(caller) != descriptor_spec_streams(saved)))
		r = err_set(e, -EINVAL,
			    "The saved job needs its standard input and output; restore it without "
			    "--detach");
	return r;
}

#define SWAP(a, b)                     \
	do {                           \
		typeof(a) first = (a); \
		(a) = (b);             \
		(b) = first;           \
	} while (0)

/* The job keeps its address, to which sockets may be bound, and its ports unless others are given.
 */
static int take_network(Mosix__JobSpec *s, bool shared, Mosix__JobSpec *saved, struct err *e)
{
	if (shared && saved->network)
		return err_set(e, -EINVAL,
			       "The saved job has its own network; restore it without --no-net");
	if (s->network && !saved->network)
		return err_set(e, -EINVAL,
			       "The saved job shares the network of its node; restore it without "
			       "--net and --publish");
	if (s->network && s->network->n_ports) {
		SWAP(s->network->ports, saved->network->ports);
		SWAP(s->network->n_ports, saved->network->n_ports);
	}
	if (s->network && s->network->n_home_ports) {
		SWAP(s->network->home_ports, saved->network->home_ports);
		SWAP(s->network->n_home_ports, saved->network->n_home_ports);
	}
	SWAP(s->network, saved->network);
	if (s->network)
		s->network->service = 0;
	return 0;
}

/* Such a root does not know its output file, and so not the children that write it. */
static bool shares_output(const Mosix__CheckpointHead *head)
{
	return head->spec->same_output && head->n_children;
}

static int take_family(Mosix__JobSpec *s, Mosix__CheckpointHead *head, struct err *e)
{
	Mosix__JobSpec *saved = head->spec;

	if (saved->parent)
		return err_set(e, -EINVAL, ONLY_CHILD);
	if (s->spread != saved->spread)
		return err_set(e, -EINVAL, "the saved job ran %s --spread; restore it likewise",
			       saved->spread ? "with" : "without");
	if (shares_output(head) && !s->same_output)
		return err_set(e, -EINVAL, SHARED_OUTPUT);
	if (!s->n_send) {
		SWAP(s->send, saved->send);
		SWAP(s->n_send, saved->n_send);
	}
	return 0;
}

/* A job gets its system call filter when it starts, or never: a restore changes nothing. */
static bool is_unfiltered(const Mosix__JobSpec *saved)
{
	if (TEST_NUMBER("restore/forgets-home", 0))
		return false; /* as in a checkpoint that lacks the field */
	return saved->has_unfiltered ? saved->unfiltered : job_spec_never_moves(saved);
}

static bool has_point(const ProtobufCBinaryData *list, size_t count, ProtobufCBinaryData point)
{
	for (size_t i = 0; i < count; i++)
		if (list[i].len == point.len && memcmp(list[i].data, point.data, point.len) == 0)
			return true;
	return false;
}

/* mosix-run looks for the mount points, which may block. It cannot uncover what a mount hides. */
static void drop_missing_mounts(Mosix__JobSpec *saved, const Mosix__JobSpec *now,
				const Mosix__JobStart *m)
{
	const size_t missing = MIN(m->n_missing_mounts, saved->n_home_mounts);
	size_t count = 0;

	for (size_t i = 0; i < saved->n_home_mounts; i++) {
		const ProtobufCBinaryData point = saved->home_mounts[i];

		if (has_point(m->missing_mounts, missing, point) &&
		    !has_point(now->home_mounts, now->n_home_mounts, point))
			free(point.data);
		else
			saved->home_mounts[count++] = point;
	}
	saved->n_home_mounts = count;
}

/* Drops the mounts of @saved that neither @a nor @b has. */
static void keep_mounts_of(Mosix__JobSpec *saved, const Mosix__JobSpec *a, const Mosix__JobSpec *b)
{
	size_t count = 0;

	for (size_t i = 0; i < saved->n_home_mounts; i++) {
		const ProtobufCBinaryData point = saved->home_mounts[i];

		if (has_point(a->home_mounts, a->n_home_mounts, point) ||
		    has_point(b->home_mounts, b->n_home_mounts, point))
			saved->home_mounts[count++] = point;
		else
			free(point.data);
	}
	saved->n_home_mounts = count;
}

bool checkpoint_drop_gone_mounts(struct job *j)
{
	_cleanup_(msg_freep) Mosix__JobSpec *now = msg_copy(&j->spec->base);
	const size_t before = j->spec->n_home_mounts;
	struct err ignored;

	if (now && job_spec_complete(j->d, now, &ignored) == 0)
		keep_mounts_of(j->spec, now, now);
	return j->spec->n_home_mounts < before;
}

int checkpoint_fit_child_mounts(const struct job *root, Mosix__JobSpec *saved, struct err *e)
{
	_cleanup_(msg_freep) Mosix__JobSpec *now = msg_copy(&root->spec->base);
	const int r =
		now ? job_spec_complete(root->d, now, e) : err_set(e, -ENOMEM, "out of memory");

	if (r < 0)
		return r;
	keep_mounts_of(saved, root->spec, now);
	/* These follow today's settings, as for any restored job. */
	saved->has_home_names = saved->home_names = now->home_names;
	saved->has_home_dev = saved->home_dev = now->home_dev && root->spec->home_dev;
	SWAP(saved->has_home_devices, now->has_home_devices);
	SWAP(saved->home_devices, now->home_devices);
	SWAP(saved->home_log, now->home_log);
	return 0;
}

/* Takes the mounts, PIDs, id, command and CPU features from @head. criu needs the saved mounts. */
static int take_head(struct job *j, Mosix__CheckpointHead *head)
{
	Mosix__JobSpec *s = j->spec, *saved = head->spec;

	SWAP(s->node_file, saved->node_file);
	SWAP(s->nsswitch, saved->nsswitch);
	SWAP(s->nsswitch_path, saved->nsswitch_path);
	SWAP(s->home_mounts, saved->home_mounts);
	SWAP(s->n_home_mounts, saved->n_home_mounts);
	SWAP(s->same_trees, saved->same_trees);
	SWAP(s->n_same_trees, saved->n_same_trees);
	SWAP(s->mfs_mounts, saved->mfs_mounts);
	SWAP(s->n_mfs_mounts, saved->n_mfs_mounts);
	SWAP(s->run_servers, saved->run_servers);
	SWAP(s->n_run_servers, saved->n_run_servers);
	s->has_shares_run = s->shares_run = saved->shares_run;
	s->has_home_ipc = s->home_ipc = saved->home_ipc;
	s->has_renumber_files = s->renumber_files = s->renumber_files || saved->renumber_files;
	/* Its processes remember the numbers that they have seen. */
	s->home_numbers = s->home_numbers && saved->home_numbers;
	if (saved->first_start_usec)
		s->first_start_usec = saved->first_start_usec;
	SWAP(s->restore_id, head->id);
	s->has_pid = s->has_parent_pid = saved->has_pid;
	s->pid = saved->pid;
	s->parent_pid = saved->parent_pid;
	SWAP(s->pids, saved->pids);
	SWAP(s->seen_cpus, saved->seen_cpus);
	s->has_restore_id = s->has_unfiltered = true;
	s->unfiltered = is_unfiltered(saved);
	s->former_output = save_notice_path(saved);
	snprintf(j->command, sizeof(j->command), "%s", head->command);
	return job_note_cpu(j, head->node);
}

/* A home that is up may run or recover the saved job, and has its own files. */
static int check_former_home(struct mosixd *d, const Mosix__JobSpec *saved, struct err *e)
{
	const struct node *n = nodes_find(d, saved->home);

	if (!n || node_is_lost(n))
		return 0;
	return err_set(
		e, -EPERM,
		"the home of the saved job is up, so only user %u can restore it, on node %u",
		saved->uid, saved->home);
}

static int ask_for_consent(struct mosixd *d, const Mosix__JobSpec *saved, struct err *e)
{
	return err_set(e, -EPERM,
		       "the home of the saved job, %s, does not answer; if it is gone for good, "
		       "restore the job with --new-home",
		       node_title(d, saved->home));
}

static int take_over(const struct job *j, const Mosix__JobStart *m, const Mosix__JobSpec *saved,
		     struct err *e)
{
	const int r = check_former_home(j->d, saved, e);

	if (former_job_set(j->spec, saved) < 0)
		return err_set(e, -ENOMEM, "out of memory");
	return r < 0 || m->new_home ? r : ask_for_consent(j->d, saved, e);
}

static int open_head(const struct job *j, const Mosix__JobStart *m, struct checkpoint_head *ret,
		     struct err *e)
{
	const char *name = j->spec->restore_file;
	_cleanup_(user_keys_wipe) struct user_keys keys = {0};
	int r = checkpoint_head_parse(ret, &m->restore_head, name, e);

	if (r == 0)
		r = user_keys_for_head(&keys, j->d, j->spec->uid, ret, name, e);
	if (r < 0)
		return r;
	if ((r == CHECKPOINT_OF_OTHER_HOME || m->new_home) &&
	    ret->fields->spec->home != j->d->config.self)
		r = take_over(j, m, ret->fields->spec, e);
	return r < 0 ? r : check_caller(j->spec, ret->fields->spec, e);
}

/* ------------------------------------------------------------------ the node */

/* True if the options -n and --on let the job start at home. */
static bool may_start_at_home(struct mosixd *d, const Mosix__JobStart *m)
{
	if (m->node && *m->node && strcasecmp(m->node, "home") != 0 &&
	    nodes_find_text(d, m->node) != nodes_find(d, d->config.self))
		return false;
	return m->or_home || job_spec_allows(m->spec, d->config.self);
}

int checkpoint_bind_to_home(struct mosixd *d, Mosix__JobStart *m, struct err *e)
{
	_cleanup_(checkpoint_head_done) struct checkpoint_head head = {0};
	Mosix__JobSpec *s = m->spec;

	/* checkpoint_accept_job() verifies the same bytes, and reports a bad head. */
	if (!s->restore_file ||
	    checkpoint_head_parse(&head, &m->restore_head, s->restore_file, NULL) < 0 ||
	    !is_unfiltered(head.fields->spec))
		return 0;
	if (!may_start_at_home(d, m))
		return err_set(e, -EPERM,
			       "The saved job was started with --home and can run only at home; "
			       "restore it without --node and --on");
	s->has_home_only = s->home_only = true;
	s->n_allowed = 0;
	return 0;
}

static int check_node(const struct node *n, const Mosix__CheckpointHead *head, struct err *e)
{
	int r = checkpoint_check_node(n, e);

	return r == 0 && head ? compatibility_check_saved(head->node, n, NULL, e) : r;
}

/*
 * A job that was saved at home may have ties there, such as clients, which only a move looks for.
 * A CPU of another kind may refuse the job, or change its results.
 */
static bool is_better_at_home(const struct job *j, const Mosix__JobStart *m,
			      const Mosix__CheckpointHead *head)
{
	const struct node *home = nodes_find(j->d, j->d->config.self);
	struct cpu saved;

	if (!head || j->d->admin.drain || check_node(home, head, NULL) < 0)
		return false;
	/* Up to 0.9.0, a checkpoint did not name its node. */
	if ((!head->node->has_node || head->node->node == head->spec->home) && !m->best &&
	    !j->spec->queue)
		return true;
	saved = cpu_of_node(head->node);
	return compatibility_is_other_kind(&saved, nodes_find(j->d, j->copy.node));
}

static const struct node *assign_to_home(struct job *j)
{
	const struct node *home = nodes_find(j->d, j->d->config.self);

	j->copy.node = j->start_node = home->number;
	j->start.epoch = node_epoch(home);
	return home;
}

/*
 * Checks the node that placement chose, since placement ignores checkpoints, and falls back to
 * home. The result is final: the job is not placed again.
 */
static int finalise_node(struct job *j, const Mosix__JobStart *m,
			 const struct checkpoint_head *head, struct err *e)
{
	const struct node *home = nodes_find(j->d, j->d->config.self);
	const struct node *chosen = nodes_find(j->d, j->copy.node);
	int r = job_spec_check_node(j->spec, chosen, e) < 0 ? -ENOTSUP
							    : check_node(chosen, head->fields, e);

	j->placement.by_policy = false;
	if ((r == 0 && !is_better_at_home(j, m, head->fields)) || (m->node && *m->node) ||
	    !job_spec_allows(j->spec, home->number))
		return r;
	cpu_done(&j->cpu_features);
	r = job_note_cpu(j, node_info(assign_to_home(j)));
	return r < 0 ? err_sys(e, r, "Cannot start the job") : check_node(home, head->fields, e);
}

int checkpoint_accept_job(struct job *j, const Mosix__JobStart *m, struct err *e)
{
	_cleanup_(checkpoint_head_done) struct checkpoint_head head = {0};
	int r = check_options(j->spec, e);

	j->spec->has_first_start_usec = true;
	j->spec->first_start_usec = (uint64_t)clock_read_nsec(CLOCK_REALTIME) / 1000;
	if (r == 0 && j->spec->checkpoint_every)
		r = complete_series(j, e);
	if (r == 0 && j->spec->restore_file)
		r = open_head(j, m, &head, e);
	if (r == 0 && head.fields)
		j->spec->has_home_shm = j->spec->home_shm = head.fields->spec->home_shm;
	if (r == 0 && head.fields)
		r = take_family(j->spec, head.fields, e);
	if (r == 0 && head.fields)
		r = take_network(j->spec, m->shared_network, head.fields->spec, e);
	if (r == 0 && (head.fields || j->spec->checkpoint_every))
		r = finalise_node(j, m, &head, e);
	if (r == 0 && head.fields)
		drop_missing_mounts(head.fields->spec, j->spec, m);
	if (r == 0 && head.fields && take_head(j, head.fields) < 0)
		r = err_sys(e, -ENOMEM, "Cannot start the job");
	return r;
}

bool checkpoint_needs_home(const struct job *j, enum cause cause)
{
	return cause == CAUSE_NEEDS_HOME && !j->life.is_killed &&
	       j->copy.node != j->d->config.self && job_spec_allows(j->spec, j->d->config.self);
}

/* family_restore.c does this for a child. */
bool checkpoint_restore_at_home(struct job *j, enum cause cause, const char *why)
{
	const struct node *home = nodes_find(j->d, j->d->config.self);
	struct err e;

	if (j->spec->parent || !why || !checkpoint_needs_home(j, cause) ||
	    checkpoint_check_node(home, NULL) < 0 ||
	    compatibility_check_saved(node_info(home), home, &j->cpu_features, NULL) < 0)
		return false;
	err_set(&e, 0, "the job is restored at home instead of on %s: %s",
		node_title(j->d, j->copy.node), why);
	deputy_send_notice(j, e.text);
	j->copy.gen++;
	assign_to_home(j);
	j->queued.grant = 0;
	j->queued.node_journal = job_node_journal(j);
	return job_write_record(j) == 0 && job_send_start(j) >= 0;
}

int checkpoint_send_restore(const struct job *j, const Mosix__GuestStart *m,
			    const Mosix__CheckpointRequest *order)
{
	Mosix__CheckpointRequest with_key = *order;
	Mosix__GuestStart whole = *m;
	_cleanup_(user_keys_wipe) struct user_keys keys = {0};
	const int r = user_keys_get(&keys, j->d, j->spec->uid, NULL);

	if (r < 0)
		return r;
	with_key.has_key = with_key.has_cluster_key = whole.has_signal_seq = true;
	with_key.key = (ProtobufCBinaryData){KEY_SIZE, keys.home};
	with_key.cluster_key = (ProtobufCBinaryData){KEY_SIZE, keys.cluster};
	with_key.has_deputy_pid = true;
	with_key.deputy_pid = (uint32_t)j->deputy.pid;
	whole.restore = &with_key;
	whole.signal_seq = j->signals.seq - j->signals.count;
	return node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_GUEST_START, &whole.base);
}

const struct job *checkpoint_find_twin(struct mosixd *d, const Mosix__JobSpec *s)
{
	const struct job *root = jobs_find(d, s->parent);

	if (root)
		s = root->spec;
	for (const struct job *o = jobs_first(d); o; o = o->hh.next)
		if (o->spec != s && !o->spec->parent && !job_has_ended(o) && !o->life.is_killed &&
		    o->spec->uid == s->uid && o->spec->first_start_usec &&
		    o->spec->first_start_usec == s->first_start_usec)
			return o;
	return NULL;
}

static int send_load(const struct job *j, const Mosix__GuestStart *m,
		     Mosix__CheckpointRequest order)
{
	uint64_t sockets[BOUND_NAMES_MAX];

	order.has_original_runs = order.original_runs = checkpoint_find_twin(j->d, j->spec) != NULL;
	order.has_died_with_home = order.died_with_home = j->checkpoints.died_with_home;
	order.home_sockets = sockets;
	if (j->copy.node != j->d->config.self)
		order.n_home_sockets = bound_names_list(j->spec->uid, sockets);
	return checkpoint_send_restore(j, m, &order);
}

int checkpoint_send_start(const struct job *j, const Mosix__GuestStart *m)
{
	const bool recovers = job_is_under_way(j);
	Mosix__CheckpointRequest order = MOSIX__CHECKPOINT_REQUEST__INIT;

	mount_news_flush(j->d);
	order.path = recovers ? j->spec->checkpoint_file : j->spec->restore_file;
	if (order.path)
		return send_load(j, m, order);
	return node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_GUEST_START, &m->base);
}

/* ------------------------------------------------------------------ the dry run */

static void examine_nodes(struct mosixd *d, const Mosix__CheckpointHead *head,
			  struct verify_report *report)
{
	const struct node *n =
		is_unfiltered(head->spec) || head->spec->spread ? NULL : nodes_first(d);
	struct err e;

	if (check_node(nodes_find(d, d->config.self), head, &e) == 0)
		return;
	while (n && (!node_is_reachable(n) || check_node(n, head, NULL) < 0))
		n = n->hh.next;
	if (n)
		err_wrap(&e, 0, "restore it with --node %u", n->number);
	verify_report_add(report, "node", !n, "%s", e.text);
}

static void examine_streams(const Mosix__JobSpec *saved, struct verify_report *report)
{
	for (size_t i = 0; i < saved->n_stdio; i++) {
		if (saved->stdio[i] == MOSIX__STDIO_KIND__STDIO_TTY)
			verify_report_add(report, "job", false,
					  "the job had a terminal; restore it on one");
		else if (saved->stdio[i] == MOSIX__STDIO_KIND__STDIO_PIPE)
			verify_report_add(report, "job", false,
					  "the job had pipes; restore it without --detach, and "
					  "with the same input");
	}
}

void checkpoint_examine(struct mosixd *d, const Mosix__JobSpec *caller,
			const Mosix__CheckpointHead *head, bool is_of_other_home,
			struct verify_report *report)
{
	const Mosix__JobSpec *saved = head->spec;
	const struct job *twin = checkpoint_find_twin(d, saved);
	struct err e;

	if (is_of_other_home && saved->home != d->config.self) {
		const bool is_up = check_former_home(d, saved, &e) < 0;

		if (!is_up)
			(void)ask_for_consent(d, saved, &e);
		verify_report_add(report, "home", is_up, "%s", e.text);
	}
	for (size_t i = 0; i <= saved->n_groups; i++)
		if (check_group(caller, i ? saved->groups[i - 1] : saved->gid, &e) < 0)
			verify_report_add(report, "groups", true,
					  "%s; ask root to add you, and log in again", e.text);
	examine_nodes(d, head, report);
	examine_streams(saved, report);
	if (saved->parent)
		verify_report_add(report, "job", true, ONLY_CHILD);
	if (shares_output(head))
		verify_report_add(report, "job", false, SHARED_OUTPUT);
	if (twin)
		verify_report_add(report, "job", false,
				  "job %s still does the same work; end it first",
				  jobid_str(twin->id).s);
}
