/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which a job's home reacts (daemon/base/events.h). */
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy_requests.h"
#include "daemon/home/deputy/holds.h"
#include "daemon/home/deputy/input_relay.h"
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/ended/end_waiters.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/family.h"
#include "daemon/home/fences.h"
#include "daemon/home/job_pids.h"
#include "daemon/home/job_search.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/kill_routing.h"
#include "daemon/home/life.h"
#include "daemon/home/reconcile.h"
#include "daemon/home/reports.h"
#include "daemon/home/saved/checkpoint_recover.h"
#include "daemon/home/saved/family_restore.h"
#include "daemon/home/saved/family_save.h"
#include "daemon/home/saved/former_job.h"
#include "daemon/home/signals.h"
#include "daemon/home/start/arguments.h"
#include "daemon/home/start/start_order.h"
#include "daemon/home/tied_workers.h"
#include "daemon/home/twins.h"
#include "daemon/home/user_names.h"
#include "daemon/home/warnings.h"
#include "daemon/home/ways.h"

static void count_home_jobs(struct mosixd *d, struct job_counts *counts)
{
	counts->home_jobs = jobs_count(d);
}

static void jobs_node_down(struct node *n)
{
	struct job *j, *tmp;

	HASH_ITER (hh, n->d->jobs->table, j, tmp) {
		if (j->copy.node != n->number)
			continue;
		if (j->life.is_killed && !job_has_ended(j))
			job_refuse_late_changes(j);
		job_link_down(j);
		checkpoint_fail(j, CAUSE_OTHER, "The link to its node broke");
		recovery_on_link_down(j);
	}
	family_save_on_link_down(n);
	family_restore_on_link_down(n);
	jobs_search_node_down(n);
	job_waiters_node_down(n);
}

static int on_checkpoint_result(struct mosixd *d, uint32_t from, Mosix__CheckpointResult *m)
{
	if (m->family_step != MOSIX__FAMILY_STEP__FAMILY_LOAD)
		return checkpoints_on_result(d, from, m);
	family_restore_on_loaded(d, from, m);
	return 0;
}

MESSAGE_HANDLER(jobs_on_start_result)
MESSAGE_HANDLER(jobs_on_exited)
MESSAGE_HANDLER(jobs_on_stats)
MESSAGE_HANDLER(jobs_on_signal_ack)
MESSAGE_HANDLER(jobs_on_list)
MESSAGE_HANDLER(on_checkpoint_result)
MESSAGE_HANDLER(recovery_on_lease_request)
MESSAGE_HANDLER(user_names_on_request)
MESSAGE_HANDLER(kill_routing_on_ask)
MESSAGE_HANDLER(kill_routing_on_done)
MESSAGE_HANDLER(twins_on_list)
MESSAGE_HANDLER(deputy_on_notice)
MESSAGE_HANDLER(jobs_on_link)
MESSAGE_HANDLER(jobs_on_link_down)
MESSAGE_HANDLER(fences_on_list)
MESSAGE_HANDLER(fences_on_ack)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_GUEST_START_RESULT, call_jobs_on_start_result},
	{MOSIX__MSG_TYPE__MSG_GUEST_EXITED, call_jobs_on_exited},
	{MOSIX__MSG_TYPE__MSG_GUEST_STATS, call_jobs_on_stats},
	{MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL_ACK, call_jobs_on_signal_ack},
	{MOSIX__MSG_TYPE__MSG_GUEST_LIST, call_jobs_on_list},
	{MOSIX__MSG_TYPE__MSG_CHECKPOINT_RESULT, call_on_checkpoint_result},
	{MOSIX__MSG_TYPE__MSG_LEASE_REQUEST, call_recovery_on_lease_request},
	{MOSIX__MSG_TYPE__MSG_NAME_REQUEST, call_user_names_on_request},
	{MOSIX__MSG_TYPE__MSG_KILL_ASK, call_kill_routing_on_ask},
	{MOSIX__MSG_TYPE__MSG_KILL_DONE, call_kill_routing_on_done},
	{MOSIX__MSG_TYPE__MSG_PROCESS_LIST, call_twins_on_list},
	{MOSIX__MSG_TYPE__MSG_GUEST_NOTICE, call_deputy_on_notice},
	{MOSIX__MSG_TYPE__MSG_LINK, call_jobs_on_link},
	{MOSIX__MSG_TYPE__MSG_LINK_DOWN, call_jobs_on_link_down},
	{MOSIX__MSG_TYPE__MSG_FENCES, call_fences_on_list},
	{MOSIX__MSG_TYPE__MSG_FENCES_ACK, call_fences_on_ack},
	{0},
};

static void describe_job(const struct job *j, Mosix__JobRecord *record)
{
	job_search_describe(j, record);
	ways_describe_job(j, record);
	record->n_notices = notices_of(j->id, &record->notices);
}

static void on_job_loaded(struct job *j, const Mosix__JobRecord *record)
{
	recovery_job_loaded(j);
	ways_job_loaded(j, record);
	notices_job_loaded(j, record);
}

static void on_job_ending(struct job *j)
{
	twins_remove(j);
	hold_release(j);
	tied_workers_job_measured(j);
}

static void on_job_dropped(struct job *j)
{
	twins_remove(j);
	hold_release(j);
	job_search_end(j);
	ways_job_dropped(j);
	notices_job_dropped(j);
	family_save_forget(j);
	family_restore_forget(j);
	family_on_job_dropped(j);
	tied_workers_job_dropped(j);
	checkpoints_done(j);
	input_relay_reset(j);
	job_pids_forget(j);
	job_charge_bytes(j, 0);
}

const struct subscriptions home_subscriptions = {
	.messages = messages,
	.link_up = fences_on_link_up,
	.link_ready = former_job_on_link_ready,
	.link_down = jobs_node_down,
	.link_failed = jobs_link_failed,
	.mark_links = jobs_mark_links,
	.node_given_up = jobs_node_dead,
	.take_bundle = jobs_take_bundle,
	.count_jobs = count_home_jobs,
	.sampled = tied_workers_sampled,
	.job_measured = tied_workers_job_measured,
	.job_ending = on_job_ending,
	.job_ended = family_restore_on_job_ended,
	.describe_job = describe_job,
	.job_loaded = on_job_loaded,
	.job_recorded = warnings_check_clock,
	.job_dropped = on_job_dropped,
};
