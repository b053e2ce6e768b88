/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The mosixctl commands that control a running node; daemon/api/requests.c passes them here. Drain,
 * block, stay and "balance off" set a state that survives restarts and reboots
 * (daemon/base/admin_state.h). Expel and bring act once and are not stored.
 */
#ifndef MOSIX_DAEMON_BALANCE_ADMIN_COMMANDS_H
#define MOSIX_DAEMON_BALANCE_ADMIN_COMMANDS_H

#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct mosixd;
struct requester;

int admin_new(struct mosixd *d, struct err *e);
void admin_free(struct mosixd *d);

/* Drains the node for the rest of this daemon's life. */
void admin_go_down(struct mosixd *d);
/* Returns true if admin_request() handles @op: a command for a node, or bring. */
bool admin_is_request(Mosix__RequestOp op);
/* Carries out a command for this node and replies to @who. All but bring need root. */
void admin_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m);

#endif
