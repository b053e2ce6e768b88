/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the load and memory of all nodes for the last ten minutes, so that the charts of mosixctl
 * web are full when it starts. The figures come from gossip, and cost no message.
 */
#ifndef MOSIX_DAEMON_API_LOAD_HISTORY_H
#define MOSIX_DAEMON_API_LOAD_HISTORY_H

#include "proto/mosix.pb-c.h"

struct mosixd;

/* Handles the event of that name (daemon/base/events.h). */
void load_history_sampled(struct mosixd *d);
/* Returns the history of @node, or NULL. It is valid until the next event. */
Mosix__LoadHistory *load_history_of(uint32_t node);
void load_history_free(void);

#endif
