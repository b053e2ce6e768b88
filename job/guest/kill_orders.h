/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries out the kill() calls of other jobs for processes of this one (daemon/home/job_pids.h).
 * The caller repeats its request until it has an answer, so an order may be ignored, and may arrive
 * again, even after a move. Each signal is sent once.
 */
#ifndef MOSIX_JOB_GUEST_KILL_ORDERS_H
#define MOSIX_JOB_GUEST_KILL_ORDERS_H

#include "common/pack.h"
#include "job/guest/daemon_connection.h"
#include "job/guest/job_copy.h"

struct kill_orders;

struct kill_orders *kill_orders_new(const struct job_copy *copy, struct daemon_connection *daemon);
/* Handles MSG_KILL_ORDER, and changes @m. */
void kill_orders_take(struct kill_orders *k, Mosix__Kill *m);

/* These carry the record of sent signals through a move. A parked image may lack it. */
void kill_orders_pack(const struct kill_orders *k, struct packer *p);
void kill_orders_unpack(struct kill_orders *k, struct unpacker *u);

#endif
