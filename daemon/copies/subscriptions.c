/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which the copies on this node react (daemon/base/events.h). */
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/mfs/job_marks.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/copies/forks.h"
#include "daemon/copies/mfs_notices.h"
#include "daemon/copies/mount_news.h"

static void on_connection(struct mosixd *d, const struct preamble *p, int *fd)
{
	if (p->kind == PREAMBLE_BULK)
		copies_take_bulk(d, p->token, steal_fd(fd));
}

static void on_link_up(struct node *n)
{
	job_mark_clear(jobid_make(n->number, 0), JOB_MARK_HOME_LOST);
	mount_news_on_link_up(n);
	mfs_notices_send(n->d);
	copies_node_up(n);
	forks_repeat_lists(n->d, n->number);
}

static void on_sampled(struct mosixd *d)
{
	mfs_notices_send(d);
	mfs_notices_pull(d);
	copies_log_usage(d);
}

static void count_copies(struct mosixd *d, struct job_counts *counts)
{
	const uint64_t held = d->own_info->n_gpus ? copies_held_cards(d) : 0;

	for (size_t i = 0; i < d->own_info->n_gpus; i++)
		counts->free_gpus += !(held >> d->own_info->gpus[i]->slot & 1);
	counts->copies = copies_count(d);
	counts->foreign_copies = copies_count_foreign(d);
}

MESSAGE_HANDLER(copies_on_start)
MESSAGE_HANDLER(copies_on_exited_ack)
MESSAGE_HANDLER(copies_on_signal)
MESSAGE_HANDLER(copies_on_kill)
MESSAGE_HANDLER(copies_on_check_request)
MESSAGE_HANDLER(copies_on_settings)
MESSAGE_HANDLER(copies_on_checkpoint_request)
MESSAGE_HANDLER(copies_on_lease_grant)
MESSAGE_HANDLER(copies_on_name_reply)
MESSAGE_HANDLER(copies_on_pull_declined)
MESSAGE_HANDLER(copies_on_kill_order)
MESSAGE_HANDLER(copies_on_kill_answer)
MESSAGE_HANDLER(copies_on_list_request)
MESSAGE_HANDLER(copies_on_link)
MESSAGE_HANDLER(copies_on_link_up)
MESSAGE_HANDLER(copies_on_link_down)
MESSAGE_HANDLER(mount_news_on_rules)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_GUEST_START, call_copies_on_start},
	{MOSIX__MSG_TYPE__MSG_GUEST_EXITED_ACK, call_copies_on_exited_ack},
	{MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL, call_copies_on_signal},
	{MOSIX__MSG_TYPE__MSG_GUEST_KILL, call_copies_on_kill},
	{MOSIX__MSG_TYPE__MSG_GUEST_CHECK_REQUEST, call_copies_on_check_request},
	{MOSIX__MSG_TYPE__MSG_GUEST_SETTINGS, call_copies_on_settings},
	{MOSIX__MSG_TYPE__MSG_CHECKPOINT_REQUEST, call_copies_on_checkpoint_request},
	{MOSIX__MSG_TYPE__MSG_LEASE_GRANT, call_copies_on_lease_grant},
	{MOSIX__MSG_TYPE__MSG_NAME_REPLY, call_copies_on_name_reply},
	{MOSIX__MSG_TYPE__MSG_PULL_DECLINED, call_copies_on_pull_declined},
	{MOSIX__MSG_TYPE__MSG_KILL_ORDER, call_copies_on_kill_order},
	{MOSIX__MSG_TYPE__MSG_KILL_ANSWER, call_copies_on_kill_answer},
	{MOSIX__MSG_TYPE__MSG_PROCESS_LIST_REQUEST, call_copies_on_list_request},
	{MOSIX__MSG_TYPE__MSG_LINK, call_copies_on_link},
	{MOSIX__MSG_TYPE__MSG_LINK_UP, call_copies_on_link_up},
	{MOSIX__MSG_TYPE__MSG_LINK_DOWN, call_copies_on_link_down},
	{MOSIX__MSG_TYPE__MSG_MOUNT_RULES, call_mount_news_on_rules},
	{0},
};

const struct subscriptions copies_subscriptions = {
	.messages = messages,
	.link_up = on_link_up,
	.link_down = copies_node_down,
	.mark_links = copies_mark_links,
	.node_lost = copies_home_lost,
	.connection = on_connection,
	.copy_added = forks_watch,
	.guest_reconnected = forks_watch,
	.count_jobs = count_copies,
	.sample_jobs = copies_sample_usage,
	.sampled = on_sampled,
};
