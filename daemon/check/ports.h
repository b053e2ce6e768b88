/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tries which nodes this machine can reach, by TCP and by UDP, and whether they have the same key.
 * For the program mosix-check: it waits.
 */
#ifndef MOSIX_DAEMON_CHECK_PORTS_H
#define MOSIX_DAEMON_CHECK_PORTS_H

#include "common/net/cluster_key.h"
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>

struct check_target {
	struct sockaddr_in addr;
	uint32_t node; /* 0: a seed that no node is known to be */
	int fd;        /* of the connection that is tried */
	int tcp;       /* 0 = it can be reached, else an errno */
	bool udp;      /* a datagram was answered, which takes the same key */
	bool foreign;  /* it has another key */
};

/* Fills in the results of all targets, within a few seconds. 0 or negative. */
int check_ports(struct check_target *targets, size_t count, const uint8_t key[KEY_SIZE]);

#endif
