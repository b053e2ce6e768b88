/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a job from forging its rights in a dump. criu learns a thread's number, IDs and
 * capabilities from code that it runs inside the job, and the job's user can take that code over
 * (doc/jobs.md). So the source's worker asks the kernel, and compares the images with its answer.
 */
#ifndef MOSIX_CKPT_CRIU_SAVED_RIGHTS_H
#define MOSIX_CKPT_CRIU_SAVED_RIGHTS_H

#include "common/err.h"

struct saved_rights;

/*
 * Reads the rights of all threads in @cgroup. criu must hold them, and must not have run code in
 * the user's processes yet. Returns 0 or a negative errno.
 */
int saved_rights_new(struct saved_rights **ret, const char *cgroup);
struct saved_rights *saved_rights_free(struct saved_rights *s);

/* Returns 0 if each thread has its own image with those rights, or a negative errno. */
int saved_rights_check(const struct saved_rights *s, int images, struct err *e);

#endif
