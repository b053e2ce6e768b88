/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which balancing reacts (daemon/base/events.h). */
#include "daemon/balance/admin_commands.h"
#include "daemon/balance/balance.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dispatch.h"

static void on_link_down(struct node *n)
{
	balance_node_down(n);
	controls_node_down(n);
}

static void mark_links(struct mosixd *d)
{
	if (d->controls) /* NULL while the daemon starts */
		controls_mark_nodes(d);
}

MESSAGE_HANDLER(balance_on_asked)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_MOVE_ASKED, call_balance_on_asked},
	{0},
};

const struct subscriptions balance_subscriptions = {
	.messages = messages,
	.link_down = on_link_down,
	.mark_links = mark_links,
	.describe_load = balance_describe_load,
	.sampled = controls_publish,
	.guest_added = balance_watch,
	.guest_removed = balance_guest_gone,
	.explain_copy = balance_explain_guest,
	.admit_job = balance_check_coming,
	.place_job = balance_place_job,
	.place_refused = balance_place_refused,
	.job_dropped = balance_job_over,
	.move_measured = balance_learn_move,
	.bring_ended = controls_soon,
	.is_urgent = balance_is_urgent,
	.is_wanted_home = controls_bringing,
};
