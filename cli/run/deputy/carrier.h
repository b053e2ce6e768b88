/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds the job's carried descriptors (doc/carried.md), and connects, listens and accepts for it.
 * It takes nothing out of a socket unless the guest says so.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_CARRIER_H
#define MOSIX_CLI_RUN_DEPUTY_CARRIER_H

#include "job/link/lane.h"

struct carrier;

struct carrier *carrier_new(struct lane *lane);
/* Leaves the descriptors open. */
void carrier_free(struct carrier *c);

/* Takes a descriptor that the job has inherited. Returns 0 or -ENOMEM. */
int carrier_add(struct carrier *c, int fd);

/* Returns a descriptor that is readable when a socket needs carrier_serve(), or -1. */
int carrier_fd(const struct carrier *c);
/* True if the guest's records need it. */
bool carrier_has_work(const struct carrier *c);
/* Returns 0, or a negative errno after which the job cannot go on; see real_socket_take(). */
int carrier_serve(struct carrier *c);
/* True while some of the job's output waits for room in a socket. */
bool carrier_has_output(const struct carrier *c);

#endif
