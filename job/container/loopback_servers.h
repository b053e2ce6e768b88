/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets clients at home reach a published TCP port on which the job listens only at 127.0.0.1 or
 * ::1. Such a server expects only clients of its own machine, so other machines stay refused, as
 * do all ports that the job does not publish.
 */
#ifndef MOSIX_JOB_CONTAINER_LOOPBACK_SERVERS_H
#define MOSIX_JOB_CONTAINER_LOOPBACK_SERVERS_H

#include "ckpt/sockets/socket_table.h"
#include "proto/mosix.pb-c.h"

/* Call it in the job's network namespace, once eth0 exists. Returns 0 or a negative errno. */
int loopback_servers_open(const Mosix__JobNetwork *spec);

/*
 * True if a connection from home waits for such a server to accept it. The job cannot move then,
 * because the replayed handshake would not find the listener (ckpt/sockets/waiting_connections.c).
 */
bool loopback_servers_have_waiting(const Mosix__JobNetwork *spec, const struct socket_table *t);

#endif
