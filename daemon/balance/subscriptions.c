/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which balancing reacts (daemon/base/events.h). */
#include "daemon/balance/admin_priv.h"
#include "daemon/balance/balancer_priv.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dispatch.h"

static void on_link_down(struct node *n)
{
	balancer_on_link_down(n);
	evacuation_on_link_down(n);
}

MESSAGE_HANDLER(balancer_on_move_result)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_MOVE_RESULT, call_balancer_on_move_result},
	{0},
};

const struct subscriptions balance_subscriptions = {
	.messages = messages,
	.link_down = on_link_down,
	.mark_links = evacuation_mark_links,
	.describe_load = balancer_describe_load,
	.sampled = balancer_on_sampled,
	.copy_added = balancer_on_copy_added,
	.copy_removed = balancer_on_copy_removed,
	.explain_copy = balancer_explain_copy,
	.admit_job = balancer_admit_job,
	.place_job = balancer_place_job,
	.place_refused = balancer_on_place_refused,
	.child_crowded = balancer_on_child_crowded,
	.job_dropped = balancer_on_job_dropped,
	.move_measured = balancer_on_move_measured,
	.bring_ended = evacuation_update_soon,
	.is_urgent = balancer_is_urgent,
	.keeps_listener = balancer_keeps_listener,
	.is_wanted_home = evacuation_is_bringing,
};
