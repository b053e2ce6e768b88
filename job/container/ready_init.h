/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes the namespaces of a container before its job comes, and lets mosix-init wait in them
 * (job/init/waiting.h). They serve one job.
 */
#ifndef MOSIX_JOB_CONTAINER_READY_INIT_H
#define MOSIX_JOB_CONTAINER_READY_INIT_H

#include <sys/types.h>

#include "job/container/container.h"

struct ready_init;

/* Returns NULL after any failure: the job's start then makes the namespaces, or says why not. */
struct ready_init *ready_init_new(const struct container *c, struct namespace_owner owner,
				  const char *hostname, bool shares_ipc);
struct ready_init *ready_init_free(struct ready_init *n);
/*
 * True if mosix-init still waits, is still the installed one, and finds each mount of @c at its
 * place. This may wait for the job's home.
 */
bool ready_init_is_intact(const struct ready_init *n, const struct container *c);
bool ready_init_has_owner(const struct ready_init *n, const struct namespace_owner *owner);
/* Process 1 inherits the settings of this process, a child of the caller. */
pid_t ready_init_pid(const struct ready_init *n);
/*
 * Starts process 1 as a child of the caller, with @fds in place of those of @s. Returns its PID, or
 * a negative errno if nothing of the job has run.
 */
pid_t ready_init_start(struct ready_init *n, const struct container_start *s, const int *fds);

#endif
