/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A checkpoint lists all mounts of the job's home, whether or not the job used them. Home leaves
 * out those whose mount points no longer exist, and this module adapts criu's images to that.
 */
#ifndef MOSIX_CKPT_CRIU_GONE_MOUNTS_H
#define MOSIX_CKPT_CRIU_GONE_MOUNTS_H

#include "ckpt/process/job_tree.h"
#include "common/err.h"

/*
 * Removes the mounts that @tree lacks from the images. Returns 0, or a negative errno with a
 * message; -ENXIO if the job has a file on one of them.
 */
int gone_mounts_remove(int images, const struct job_tree *tree, struct err *e);

#endif
