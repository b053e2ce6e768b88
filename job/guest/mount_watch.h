/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows home's mounts and unmounts, and repeats them in the job (ckpt/files/later_mounts.h). On
 * other nodes it follows home's mount rules.
 */
#ifndef MOSIX_JOB_GUEST_MOUNT_WATCH_H
#define MOSIX_JOB_GUEST_MOUNT_WATCH_H

#include "ckpt/engine/engine.h"
#include "common/err.h"
#include "job/guest/job_copy.h"

struct mount_watch;

/* Call it before the guest leaves mosixd's mount namespace. Returns 0 or a negative errno. */
int mount_watch_new(struct mount_watch **ret, const struct job_copy *copy);
/* Returns the descriptors of that namespace, which the watch keeps. */
struct engine_home mount_watch_home(const struct mount_watch *w);
/* Completes the mounts of the new container of process @init; for struct container_start. */
int mount_watch_prepare(void *watch, pid_t init, struct err *e);
/* Borrows @ns, the job's mount namespace. Returns 0 or a negative errno. */
int mount_watch_start(struct mount_watch *w, int ns);
void mount_watch_stop(struct mount_watch *w);

#endif
