/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The folders of jobs with mosix-run --scratch, on this node's disk. A copy's folder is its user's,
 * but lies in one that only root may enter, so that only the job's mount leads there.
 */
#ifndef MOSIX_DAEMON_COPIES_SCRATCH_H
#define MOSIX_DAEMON_COPIES_SCRATCH_H

#include "common/err.h"

struct copy;
struct mosixd;
struct Mosix__JobSpec;

#define SCRATCH_MARKS CONF_RUN "/scratch-marks"
#define SCRATCH_PATH_MAX 128

/* Creates an empty folder for @c, and writes its path to @ret. */
int scratch_create(struct copy *c, const struct Mosix__JobSpec *spec, char ret[SCRATCH_PATH_MAX],
		   struct err *e);
/* Has the folder of @c deleted in the background, if it has one. */
void scratch_discard(struct copy *c);
/* Gives an earlier daemon's folders to their copies, or deletes them. It needs all copies. */
void scratch_sweep(struct mosixd *d);

#endif
