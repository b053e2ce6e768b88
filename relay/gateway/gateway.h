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

#include <stdio.h>

#include "common/err.h"
#include "common/net/job_address.h"
#include "proto/mosix.pb-c.h"

#define GATEWAY_TABLE "inet mosix"
#define GUARD_TABLE "inet mosix_guard"
#define FROM_JOBS "iifname \"" GATEWAY_DEVICE "\" "
#define TO_JOBS "oifname \"" GATEWAY_DEVICE "\" "

/* device.c */
/* Creates the gateway device and switches on forwarding. */
int device_prepare(struct pool pool, struct err *e);
/* True if the device has IPv6, or will have it once it exists. */
bool device_has_ipv6(void);
void device_remove(void);

/* host_routes.c */
/* Refuses a pool that would hide a network which this node uses. */
int routes_check_pool(struct pool pool, struct err *e);

/* rules.c */
/* Selects the rules that need an optional part of the kernel. */
struct rule_extras {
	int close_wait_seconds; /* for half-closed connections, or 0; CONFIG_NF_CONNTRACK_TIMEOUT */
	bool own_name;          /* jobs reach themselves at home's addresses; CONFIG_NFT_SOCKET */
};

/* Replaces the nftables rules in one transaction. */
int rules_apply(const Mosix__GatewayConfig *m, struct pool pool, struct rule_extras extras,
		struct err *e);
/* Runs nftables commands. */
int rules_run(const char *commands, struct err *e);

/* source_ports.c */
#define SOURCE_PORT_CHAIN "source_port"
/*
 * Writes the chains that keep jobs off the source ports that they may not use. The NAT of jobs'
 * packets must jump to SOURCE_PORT_CHAIN first.
 */
void source_ports_write(FILE *f, const Mosix__GatewayConfig *m);

/* conntrack.c */
/* Makes the kernel forget the flows that would keep going to a job that no longer takes them. */
int conntrack_clean(const Mosix__GatewayConfig *m, struct pool pool, struct err *e);
/* Returns how long the kernel remembers an open connection that is silent. */
int conntrack_established_seconds(void);
/* Makes the kernel remember every half-closed connection of this node for at least @seconds. */
void conntrack_raise_close_wait(int seconds);

#endif
