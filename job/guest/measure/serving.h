/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells the home of a replica whether it listens on its published ports, and whether it has clients
 * there. Home sends new connections only to replicas that listen, and lets a replica's clients
 * finish before it ends the replica.
 */
#ifndef MOSIX_JOB_GUEST_MEASURE_SERVING_H
#define MOSIX_JOB_GUEST_MEASURE_SERVING_H

#include "job/guest/daemon_connection.h"

struct serving;

struct serving *serving_new(const struct job_copy *copy, struct daemon_connection *daemon);
/* Starts the reports if the job is a replica, unless they run. Borrows its network namespace. */
void serving_start(struct serving *s, int ns);

#endif
