/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-gateway makes the home node the gateway of its jobs' networks. mosixd runs it whenever the
 * published ports change, with the whole wanted state, so a second run changes nothing. The kernel
 * keeps the device and the rules, so they outlive daemon and relay.
 *
 * Functions return 0, or a negative errno with a message in @e.
 */
#ifndef MOSIX_RELAY_GATEWAY_GATEWAY_H
#define MOSIX_RELAY_GATEWAY_GATEWAY_H

#include <stdbool.h>

#include "common/err.h"
#include "common/net/job_address.h"
#include "proto/mosix.pb-c.h"

#define GATEWAY_TABLE "inet mosix"
#define GUARD_TABLE "inet mosix_guard"

/* device.c */
/* Creates the gateway device and switches on forwarding. */
int device_prepare(struct pool pool, struct err *e);
void device_remove(void);

/* rules.c */
/* Replaces the nftables rules in one transaction. */
int rules_apply(const Mosix__GatewayConfig *m, struct pool pool, struct err *e);
/* Runs nftables commands. */
int rules_run(const char *commands, struct err *e);

/* conntrack.c */
/* Makes the kernel forget the flows that would keep going to a job that no longer takes them. */
int conntrack_clean(const Mosix__GatewayConfig *m, struct pool pool, struct err *e);
/* Makes the kernel remember a half-closed connection for as long as an open one. */
void conntrack_keep_half_closed(void);

#endif
