/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Adds devices of the node to the job's own /dev, which lies at @dev. A device is *public* if
 * everybody may use it. Those of a group stay out, because system groups have different numbers on
 * different nodes. The functions return 0 or a negative errno.
 */
#ifndef MOSIX_JOB_CONTAINER_NODE_DEVICES_H
#define MOSIX_JOB_CONTAINER_NODE_DEVICES_H

#include <sys/types.h>

#include "common/err.h"

/* For every job: adds /dev/fuse if it is public. */
int node_devices_copy_fuse(const char *dev);
/* For a resident job: adds all public devices except those of GPUs. */
int node_devices_copy(const char *dev);
/* Adds /dev/@name, public or not, for the user @owner alone. */
int node_devices_give(const char *dev, const char *name, uid_t owner, struct err *e);

#endif
