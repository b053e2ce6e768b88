/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which users' requests react (daemon/base/events.h). */
#include "daemon/api/control_socket.h"
#include "daemon/api/load_history.h"
#include "daemon/api/requests.h"
#include "daemon/base/events.h"
#include "daemon/cluster/dispatch.h"

MESSAGE_HANDLER(requests_on_forward)
MESSAGE_HANDLER(requests_on_reply)
MESSAGE_HANDLER(requests_on_guest_check_result)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_FORWARD, call_requests_on_forward},
	{MOSIX__MSG_TYPE__MSG_FORWARD_REPLY, call_requests_on_reply},
	{MOSIX__MSG_TYPE__MSG_GUEST_CHECK_RESULT, call_requests_on_guest_check_result},
	{0},
};

const struct subscriptions api_subscriptions = {
	.messages = messages,
	.sampled = load_history_sampled,
	.client_inside = control_socket_adopt,
	.client_away = control_socket_adopt_away,
};
