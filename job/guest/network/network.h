/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's part in a job's own network: keeps the namespace and its device, and takes relay and
 * sockets through the steps of a move.
 *
 * 	source       hold ── take ── mute ── criu's dump ── leave, or run after an abort
 * 	destination  begin ── arrive ── criu's restore ── restore ── run
 *
 * The guest takes and restores the sockets itself, because the worker may be killed at any time.
 * Except for network_leave(), these functions do nothing for a job that shares the node's network.
 */
#ifndef MOSIX_JOB_GUEST_NETWORK_NETWORK_H
#define MOSIX_JOB_GUEST_NETWORK_NETWORK_H

#include "common/err.h"
#include "common/pack.h"
#include "job/guest/daemon_connection.h"

struct network;

struct network *network_new(const struct job_copy *copy, struct daemon_connection *daemon);
/* Call it once the copy has its spec. @source is the node from which the copy arrives, or 0. */
void network_begin(struct network *n, uint32_t source);
/* Call it once the copy has its cgroup. Returns 0, or a negative errno with a message in @e. */
int network_prepare(struct network *n, struct err *e);
/* Sets up the namespace of a new job; fits struct container_start. */
int network_start(void *n, pid_t pid, struct err *e);

/*
 * Source: has the relay hold the input of the frozen job. Returns -EAGAIN, with the reason in
 * @e, if one of the job's connections cannot move just now.
 */
int network_hold(struct network *n, struct err *e);
/* Source: takes what criu cannot save; network_pack() then adds it to the carried state. */
int network_take(struct network *n, struct err *e);
int network_pack(const struct network *n, struct packer *p);
/* Source: handles ENGINE_NETWORK. */
int network_mute(struct network *n, struct err *e);
/* Source: hands the held packets to the node @destination. Call it before the copy is killed. */
void network_leave(struct network *n, uint32_t destination);

/* Destination: reads what network_pack() wrote. */
int network_unpack(struct network *n, struct unpacker *u, struct err *e);
/* Destination: handles ENGINE_NETWORK. */
int network_arrive(struct network *n, pid_t pid, struct err *e);
/* Destination: completes the sockets of the restored job. */
int network_restore(struct network *n, bool from_checkpoint, struct err *e);

/* Lets packets flow again, or for the first time. Call it just before the job is thawed. */
void network_run(struct network *n);
/* Lets the connections of a job whose processes are gone finish without the guest. */
void network_end(struct network *n);

#endif
