/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of what criu does not carry, with the steps of its rows; see extra_state.h. */
#include "ckpt/worker/extra_state.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/criu/image_fix.h"
#include "ckpt/files/symlinks.h"
#include "ckpt/locks/remote_locks.h"
#include "ckpt/memory/wiped_areas.h"
#include "ckpt/process/child_reports.h"
#include "ckpt/process/cpu_features.h"
#include "ckpt/process/interrupted_calls.h"
#include "ckpt/process/own_settings.h"
#include "ckpt/process/pid_cursor.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "ckpt/sockets/log_sockets.h"
#include "ckpt/sockets/unread_input.h"
#include "ckpt/state/amx.h"
#include "ckpt/state/call_dispatch.h"
#include "ckpt/state/late_signals.h"
#include "ckpt/state/own_terminals.h"
#include "ckpt/state/register_areas.h"
#include "ckpt/state/saved_registers.h"
#include "ckpt/state/task_attributes.h"
#include "ckpt/time/cpu_clocks.h"
#include "ckpt/worker/destination.h"
#include "ckpt/worker/source.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/net/message.h"
#include "common/system/proc.h"

struct saving {
	struct source *s;
	struct snapshot *job;
	Worker__Extra *extra;
};

/* ------------------------------------------------------------------ processes and threads */

static int save_last_pid(const struct saving *v)
{
	uint32_t pid;
	const int r = pid_cursor_probe(v->s->cmd->init, 0, &pid);

	if (r < 0)
		return r;
	v->extra->has_last_pid = true;
	v->extra->last_pid = pid - 1;
	return 0;
}

static int restore_last_pid(struct destination *d)
{
	return d->extra->last_pid ? pid_cursor_probe(d->init, d->extra->last_pid, &(uint32_t){0})
				  : 0;
}

static int save_attributes(const struct saving *v)
{
	return attributes_save(v->s->cmd->cgroup, v->s->cmd->init, v->extra);
}

static int warn_of_attribute(void *worker, const char *text)
{
	return worker_warn(worker, text);
}

static int restore_attributes(struct destination *d)
{
	return attributes_restore(d->w->cgroup, d->extra, d->cmd, warn_of_attribute, d->w);
}

static int save_cpu(const struct saving *v)
{
	saved_registers_describe(v->extra);
	return 0;
}

/* Keeps the move from timing out. */
static int tell_search_progress(void *arg)
{
	struct destination *d = arg;

	if (clock_ms() - d->reported_ms < CRIU_PROGRESS_MS)
		return 0;
	d->reported_ms = clock_ms();
	return worker_tell(d->w, ENGINE_PROGRESS, d->reported_bytes, 0);
}

static int adapt_register_areas(struct destination *d)
{
	_cleanup_(register_areas_freep) struct register_areas *areas = NULL;
	_cleanup_snapshot_ struct snapshot *job = NULL;
	int r = 0;

	if (!saved_registers_differ(d->extra) || !TEST_NUMBER("ckpt/adapts-areas", 1))
		return 0;
	areas = register_areas_new(&(struct register_change){
		.shifts_sets = !cpu_has_layout(d->extra->xfeatures, d->extra->xsave_size),
		.progress = tell_search_progress,
		.arg = d});
	job = snapshot_take(d->w->cgroup);
	for (struct job_process *p = NULL; areas && r == 0 && snapshot_next_process(job, &p);)
		r = register_areas_adapt(areas, process_pid(p), &d->err);
	if (r < 0)
		return r;
	r = areas ? snapshot_error(job) : -ENOMEM;
	steps_add(&d->w->steps, "adapted to this CPU");
	return r < 0 ? err_sys(&d->err, r, "cannot adapt the job to the CPU of the destination")
		     : 0;
}

static int check_amx(struct source *s)
{
	return amx_check(s->cmd->cgroup, &s->err);
}

/* The guest has asked the processes. */
static int save_amx_holders(const struct saving *v)
{
	v->extra->amx_holders = steal_ptr(v->s->cmd->amx_holders);
	v->extra->n_amx_holders = v->s->cmd->n_amx_holders;
	v->s->cmd->n_amx_holders = 0;
	return 0;
}

static int permit_amx(struct destination *d)
{
	_cleanup_snapshot_ struct snapshot *job = NULL;
	pid_t inner;
	int r = 0;

	if (!d->extra->n_amx_holders)
		return 0;
	job = snapshot_take(d->w->cgroup);
	for (struct job_process *p = NULL; r == 0 && snapshot_next_process(job, &p);) {
		r = process_inner_pid(p, &inner);
		for (size_t i = 0; r == 0 && i < d->extra->n_amx_holders; i++)
			if (d->extra->amx_holders[i] == inner)
				r = own_settings_request_amx(process_pid(p));
	}
	return r < 0 ? r : snapshot_error(job);
}

static int save_own_settings(const struct saving *v)
{
	v->extra->has_own_settings = v->s->cmd->has_own_settings;
	v->extra->own_settings = v->s->cmd->own_settings;
	v->s->cmd->own_settings = (ProtobufCBinaryData){0};
	return 0;
}

static int restore_settings_of(void *arg, pid_t pid, pid_t tid)
{
	struct destination *d = arg;
	const ProtobufCBinaryData *all = &d->extra->own_settings;
	struct own_setting s;
	pid_t inner;
	int r = proc_ns_pid(tid, &inner);

	for (size_t at = 0; r == 0 && at + sizeof(s) <= all->len; at += sizeof(s)) {
		memcpy(&s, all->data + at, sizeof(s));
		r = s.tid == inner ? own_setting_restore(&s, pid, tid) : 0;
		if (r < 0)
			return err_sys(&d->err, r, "this node cannot give the job its %s",
				       own_setting_name(&s));
	}
	return r < 0 ? err_sys(&d->err, r, "cannot find the job's threads") : 0;
}

static int restore_own_settings(struct destination *d)
{
	return d->extra->own_settings.len ? tasks_each_thread(d->w->cgroup, restore_settings_of, d)
					  : 0;
}

static int save_child_reports(const struct saving *v)
{
	v->extra->has_child_reports = v->s->cmd->has_child_reports;
	v->extra->child_reports = v->s->cmd->child_reports;
	v->s->cmd->child_reports = (ProtobufCBinaryData){0};
	return 0;
}

static int had_sigchld(void *destination, pid_t pid)
{
	const struct destination *d = destination;

	return late_signals_is_saved(d->images_fd, pid, SIGCHLD);
}

static int restore_child_reports(struct destination *d)
{
	const ProtobufCBinaryData *all = &d->extra->child_reports;

	return child_reports_restore(all->data, all->len, d->w->cgroup, had_sigchld, d);
}

static int check_call_dispatch(struct source *s)
{
	return call_dispatch_check(s->cmd->cgroup, &s->err);
}

static int register_rseq_areas(struct destination *d)
{
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(d->w->cgroup);
	int r = snapshot_error(job);
	bool is_incomplete = false;

	for (struct job_process *p = NULL; r >= 0 && snapshot_next_process(job, &p);) {
		r = rseq_register(&d->rseq, process_pid(p));
		is_incomplete |= r > 0;
	}
	if (r < 0 || !is_incomplete)
		return r;
	return worker_warn(d->w,
			   "A process without a vDSO has lost its restartable sequences (rseq).");
}

static int save_wiped_areas(const struct saving *v)
{
	return wiped_areas_save(v->s->cmd->cgroup, v->extra);
}

/* ------------------------------------------------------------------ sockets */

static int save_input(const struct saving *v)
{
	const Worker__Dump *c = v->s->cmd;
	ProtobufCBinaryData input;
	int r;

	if (!v->s->has_sockets)
		return 0;
	r = unread_input_save(c->cgroup, c->own_network, &input, &v->s->err);
	if (r < 0)
		return r;
	v->extra->has_unread_input = input.len > 0;
	v->extra->unread_input = input;
	return 0;
}

static int restore_input(struct destination *d)
{
	const int r = unread_input_restore(d->w->cgroup, &d->extra->unread_input);

	if (r == -EADDRINUSE)
		return err_because(
			&d->err, r, CAUSE_TRANSIENT,
			"the job has a TCP connection to itself, and one of its ports is in use on "
			"the destination; choose another node, or try again in a minute");
	if (r < 0)
		return err_sys(&d->err, r, "Cannot restore what waited at the job's sockets");
	if (r & UNREAD_LATE_DATAGRAM && !d->checkpoint)
		return err_set(&d->err, -EAGAIN,
			       "a datagram reached the job while it was saved: try again");
	if (r & UNREAD_LATE_DATAGRAM)
		(void)worker_warn(d->w, "The unread datagrams of a unix socket have lost their "
					"senders, because one came during the checkpoint.");
	if (r & UNREAD_OTHER_ADDRESS)
		(void)worker_warn(d->w, "A TCP connection that has ended now reports loopback "
					"addresses, and ECONNRESET or ECONNREFUSED for any error.");
	return 0;
}

static int save_log_sockets(const struct saving *v)
{
	const struct packer *list = &v->s->log_sockets;
	struct packer copy = {};

	pack_raw(&copy, list->data, list->len);
	v->extra->has_log_sockets = copy.len > 0;
	v->extra->log_sockets = (ProtobufCBinaryData){copy.len, copy.data};
	return copy.failed ? -ENOMEM : 0;
}

static int restore_log_sockets(struct destination *d)
{
	log_sockets_connect(d->w->cgroup, d->extra->log_sockets.data, d->extra->log_sockets.len);
	return 0;
}

/* ------------------------------------------------------------------ files and locks */

static int save_terminals(const struct saving *v)
{
	const Worker__Dump *cmd = v->s->cmd;

	for (size_t i = 0; i < cmd->n_terminals; i++)
		if (!MSG_APPEND(v->extra, terminals, cmd->terminals[i]))
			return -ENOMEM;
	return 0;
}

static int restore_terminals(struct destination *d)
{
	return own_terminals_restore(d->w->cgroup, d->extra);
}

static int follow_symlinks(struct destination *d)
{
	const int r = symlinks_follow(d->init, d->cmd->mounts, d->cmd->n_mounts);

	return r < 0 ? r : destination_restrict_later_mounts(d);
}

static int save_remote_locks(const struct saving *v)
{
	return remote_locks_each(v->job, lock_handover_list, v->extra);
}

static int offer_locks(const struct saving *v)
{
	struct source *s = v->s;
	int r;

	s->lock_offers.guest = getppid();
	s->lock_offers.uid = s->user.uid;
	r = lock_handover_offer(v->job, v->extra, s->cmd->checkpoint ? NULL : &s->lock_offers);
	if (r < 0 && s->lock_offers.refusal.text[0])
		return err_set(&s->err, -ENOTSUP, "%s", s->lock_offers.refusal.text);
	return r;
}

static int adopt_in_stopped_job(void *destination)
{
	struct destination *d = destination;

	return lock_handover_adopt(d->w->cgroup, d->extra, &d->loans, &d->err);
}

static int adopt_locks(struct destination *d)
{
	return d->loans.count
		       ? thread_stops_call(d->w->cgroup, WORKER_FREEZE_MS, adopt_in_stopped_job, d)
		       : 0;
}

static int join_locks(struct destination *d)
{
	const int r = lock_handover_join(d->w->cgroup, d->extra, &d->loans, &d->err);

	lock_loans_done(&d->loans);
	return r;
}

static int record_files(const struct saving *v)
{
	const struct open_files_job job = source_job(v->s);

	return open_files_record(&job, v->job, v->extra);
}

static int save_numbers(const struct saving *v)
{
	if (!v->s->numbers)
		return 0;
	v->extra->numbers = msg_copy(&v->s->numbers->base);
	return v->extra->numbers ? 0 : -ENOMEM;
}

/* ------------------------------------------------------------------ time */

static int save_cpu_clocks(const struct saving *v)
{
	return cpu_clocks_save(v->s->cmd->cgroup, v->extra);
}

static int save_clocks(const struct saving *v)
{
	const Worker__Dump *c = v->s->cmd;

	return c->checkpoint ? 0 : job_clocks_save(&v->s->clocks, c->init, c->cgroup, v->extra);
}

/* The guest has found the threads that wait with a timeout. */
static int save_waits(const struct saving *v)
{
	v->extra->waits = steal_ptr(v->s->cmd->waits);
	v->extra->n_waits = v->s->cmd->n_waits;
	v->s->cmd->n_waits = 0;
	return 0;
}

/* A thread that cannot be stopped keeps its short count, as after a stop signal. */
static int prepare_calls(const struct saving *v)
{
	return calls_prepare_dump(v->s->cmd->cgroup) == -ERESTART ? -EAGAIN : 0;
}

/* Shortens their timeouts by the time that they have already waited. */
static int shorten_waits(struct destination *d)
{
	_cleanup_(calls_done) struct call_waits w = {0};

	w.list = calloc(d->extra->n_waits + 1, sizeof(*w.list));
	if (!w.list)
		return -ENOMEM;
	for (; w.count < d->extra->n_waits; w.count++)
		w.list[w.count] = (struct call_wait){.tid = d->extra->waits[w.count]->tid,
						     .usec = d->extra->waits[w.count]->usec};
	return calls_shorten(d->w->cgroup, &w);
}

/* ------------------------------------------------------------------ the table */

#define NUMBERS_FAILURE "Cannot restore process numbers and priorities"

/*
 * Rows are checked and saved in this order, and so are those of one stage restored. A row without
 * @fixed_in is needed with every criu that criu_check_tested() accepts.
 */
static const struct row {
	int (*check)(struct source *s);
	int (*save)(const struct saving *v);
	int (*restore)(struct destination *d);
	const char *failure; /* of @restore, unless that has left its own message */
	enum extra_stage stage;
	uint32_t fixed_in; /* from this version on, criu saves the state itself */
} rows[] = {
	{.save = save_input, .restore = restore_input, .stage = EXTRA_OBJECTS},
	{.save = save_last_pid,
	 .restore = restore_last_pid,
	 .stage = EXTRA_PROCESSES,
	 .failure = NUMBERS_FAILURE},
	{.save = save_attributes,
	 .restore = restore_attributes,
	 .stage = EXTRA_PROCESSES,
	 .failure = NUMBERS_FAILURE},
	{.restore = follow_symlinks,
	 .stage = EXTRA_OBJECTS,
	 .failure = "Cannot complete the job's mounts"},
	{.save = save_log_sockets, .restore = restore_log_sockets, .stage = EXTRA_OBJECTS},
	{.save = save_cpu, .restore = adapt_register_areas, .stage = EXTRA_INJECTED},
	/* The tether's row restores these two and locked memory, in one visit of each process. */
	{.save = save_cpu_clocks},
	{.save = save_wiped_areas, .fixed_in = 40200},
	{.restore = destination_tether,
	 .stage = EXTRA_INJECTED,
	 .failure = "Cannot tie the job to its home"},
	{.check = check_amx,
	 .save = save_amx_holders,
	 .restore = permit_amx,
	 .stage = EXTRA_INJECTED,
	 .failure = "this node does not permit the job to use AMX"},
	{.save = save_own_settings, .restore = restore_own_settings, .stage = EXTRA_INJECTED},
	{.save = save_child_reports,
	 .restore = restore_child_reports,
	 .stage = EXTRA_INJECTED,
	 .failure = "cannot restore what the job's processes know of their children's stops"},
	{.check = check_call_dispatch},
	/* This ends its stage, because the job could use the areas to divert injected calls. */
	{.restore = register_rseq_areas,
	 .stage = EXTRA_INJECTED,
	 .failure = "cannot register the job's restartable sequences"},
	{.restore = adopt_locks,
	 .stage = EXTRA_DETACHED,
	 .failure = "cannot give the job its locks"},
	/* prepare_images.c adds the locks of these two rows to criu's images. */
	{.save = save_remote_locks, .restore = destination_retake_locks, .stage = EXTRA_DETACHED},
	{.save = offer_locks, .restore = join_locks, .stage = EXTRA_LAST},
	{.save = record_files, .restore = destination_compare_files, .stage = EXTRA_COMPARED},
	{.check = source_note_numbers,
	 .save = save_numbers,
	 .restore = destination_compare_numbers,
	 .stage = EXTRA_COMPARED},
	/* prepare_images.c has criu's library set these. */
	{.save = save_clocks},
	{.save = prepare_calls},
	{.save = save_terminals,
	 .restore = restore_terminals,
	 .stage = EXTRA_LAST,
	 .failure = "Cannot restore a terminal that the job has made"},
	{.save = save_waits,
	 .restore = shorten_waits,
	 .stage = EXTRA_LAST,
	 .failure = "Cannot set the remaining time of the job's time-outs"},
};

int extra_check(struct source *s)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(rows); i++)
		if (rows[i].check)
			r = rows[i].check(s);
	return r;
}

static int save_rows(struct source *s, uint8_t **ret, size_t *ret_len)
{
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(s->cmd->cgroup);
	_cleanup_(msg_freep) Worker__Extra *extra = malloc(sizeof(*extra));
	const uint32_t version = criu_probed_version(s->criu);
	const struct saving v = {s, job, extra};
	int r = 0;

	if (!extra)
		return -ENOMEM;
	worker__extra__init(extra);
	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(rows); i++)
		if (rows[i].save && (!rows[i].fixed_in || version < rows[i].fixed_in))
			r = rows[i].save(&v);
	return r < 0 ? r : msg_pack(&extra->base, ret, ret_len);
}

int extra_save(struct source *s)
{
	_cleanup_free_ uint8_t *packed = NULL;
	size_t len = 0;
	int r = xfer_sender_new(&s->sender, s->net, s->images_fd);

	if (r < 0)
		return err_sys(&s->err, r, "Cannot send the job's images");
	s->err.text[0] = '\0';
	r = save_rows(s, &packed, &len);
	if (r == 0 && s->lock_offers.has_pledges)
		r = worker_tell_loans(s->w, s->lock_offers.connection);
	if (r == 0)
		r = xfer_sender_blob(s->sender, XFER_EXTRA, packed, len);
	if (r >= 0)
		return 0;
	return s->err.text[0] ? r : err_sys(&s->err, r, "Cannot read the job's processes");
}

int extra_restore(struct destination *d, enum extra_stage stage)
{
	for (const struct row *row = rows; row < rows + ARRAY_SIZE(rows); row++) {
		const int r = row->restore && row->stage == stage ? row->restore(d) : 0;

		if (r < 0)
			return row->failure && !*d->err.text
				       ? err_sys(&d->err, r, "%s", row->failure)
				       : r;
	}
	return 0;
}
