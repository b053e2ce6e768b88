/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out which nodes this machine can reach by TCP and by UDP, and whether they have the same
 * cluster key. It blocks, so only mosix-check uses it.
 */
#ifndef MOSIX_DAEMON_CHECK_PORTS_H
#define MOSIX_DAEMON_CHECK_PORTS_H

#include <netinet/in.h>
#include <stddef.h>

#include "common/net/cluster_key.h"

struct check_target {
	struct sockaddr_in addr;
	uint32_t node;      /* 0: a seed that is not a known node */
	int fd;             /* the TCP connection attempt */
	int tcp_error;      /* 0 = reachable, else an errno */
	bool udp_answered;  /* it answered a datagram, so it has the same key */
	bool has_other_key; /* it has another cluster key */
};

/* Fills in the results of all targets within a few seconds. Returns 0 or a negative errno. */
int check_ports(struct check_target *targets, size_t count, const uint8_t key[KEY_SIZE]);

#endif
