/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which memory/ reacts (daemon/base/events.h). */
#include "daemon/memory/subscriptions.h"

#include "daemon/cluster/dispatch.h"
#include "daemon/memory/park_request.h"

static void on_copy_removed(struct copy *c)
{
	park_request_forget(c);
}

MESSAGE_HANDLER(park_request_on_refused)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_PARK_REFUSED, call_park_request_on_refused},
	{0},
};

const struct subscriptions memory_subscriptions = {
	.messages = messages,
	.link_down = park_request_on_link_down,
	.copy_removed = on_copy_removed,
};
