/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which memory/ reacts (daemon/base/events.h). */
#include "daemon/memory/subscriptions.h"

#include "daemon/cluster/dispatch.h"
#include "daemon/copies/copies.h"
#include "daemon/memory/budget.h"
#include "daemon/memory/guard.h"
#include "daemon/memory/park_request.h"

static void on_copy_added(struct copy *c)
{
	memory_guard_wake(c->d);
}

static void on_describe_start(struct copy *c, Mosix__GuestStartResult *result)
{
	memory_budget_describe_start(c, result);
	memory_guard_on_start(c->d);
}

static void on_copy_removed(struct copy *c)
{
	memory_guard_forget(c);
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
	.describe_load = memory_budget_describe_load,
	.sampled = memory_guard_wake,
	.copy_added = on_copy_added,
	.describe_start = on_describe_start,
	.describe_end = memory_guard_describe_end,
	.copy_removed = on_copy_removed,
};
