/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which forwarded ports and tunnels react (daemon/base/events.h).
 */
#include "daemon/cluster/dispatch.h"
#include "daemon/tunnels/forwarded_ports.h"
#include "daemon/tunnels/tunnel.h"

static void on_link_down(struct node *n)
{
	tunnels_on_link_down(n);
	forwarded_ports_on_link_change(n);
}

MESSAGE_HANDLER(forwarded_ports_on_request)
MESSAGE_HANDLER(forwarded_ports_on_result)
MESSAGE_HANDLER(tunnels_on_open)
MESSAGE_HANDLER(tunnels_on_data)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_PORT_CHECK_REQUEST, call_forwarded_ports_on_request},
	{MOSIX__MSG_TYPE__MSG_PORT_CHECK_RESULT, call_forwarded_ports_on_result},
	{MOSIX__MSG_TYPE__MSG_TUNNEL_OPEN, call_tunnels_on_open},
	{MOSIX__MSG_TYPE__MSG_TUNNEL_DATA, call_tunnels_on_data},
	{0},
};

const struct subscriptions tunnels_subscriptions = {
	.messages = messages,
	.link_ready = forwarded_ports_on_link_change,
	.link_down = on_link_down,
	.mark_links = tunnels_mark_links,
	.describe_job = forwarded_ports_save,
	.job_loaded = forwarded_ports_load,
	.job_recorded = forwarded_ports_update,
	.job_dropped = forwarded_ports_drop,
};
