/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds the container that a copy's JobSpec and GuestAssign describe. A spare guest can do so in
 * advance, for the next job of a user or a family (doc/jobs.md#the-container).
 */
#ifndef MOSIX_JOB_GUEST_COPY_CONTAINER_H
#define MOSIX_JOB_GUEST_COPY_CONTAINER_H

#include "common/err.h"
#include "job/guest/job_copy.h"

/* Builds a container in advance. After a failure, copy_container_build() tries again. */
void copy_container_prepare(const Mosix__GuestPrepare *m);
/* Takes the prepared container if it is still right, and else builds one. */
int copy_container_build(struct container *ret, const struct job_copy *c,
			 const Mosix__GuestAssign *a, struct err *e);
/* Returns the mosix-init that waits in a prepared container, or NULL. */
struct ready_init *copy_container_init(void);

#endif
