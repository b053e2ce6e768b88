/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sets up the network namespace of a job that has its own network. The namespace belongs to the
 * job's user namespace, because criu needs that to restore connections; the job itself has no
 * capability over it. Its only device besides loopback is the TUN device eth0, whose other end is
 * the relay.
 *
 * The functions work on the caller's current network namespace.
 */
#ifndef MOSIX_JOB_CONTAINER_NETWORK_H
#define MOSIX_JOB_CONTAINER_NETWORK_H

#include <stdint.h>

#include "common/err.h"

#define NETWORK_DEVICE "eth0"

/*
 * Returns the descriptor of eth0, or a negative errno with a message in @e. After @restoring, call
 * network_finish_restore().
 */
int network_set_up(uint32_t address, uint32_t prefix, bool restoring, struct err *e);
int network_finish_restore(void);

#endif
