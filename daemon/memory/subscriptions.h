/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of the daemon that keeps jobs within the node's memory (doc/scheduling.md). */
#ifndef MOSIX_DAEMON_MEMORY_SUBSCRIPTIONS_H
#define MOSIX_DAEMON_MEMORY_SUBSCRIPTIONS_H

#include "daemon/base/events.h"

extern const struct subscriptions memory_subscriptions;

#endif
