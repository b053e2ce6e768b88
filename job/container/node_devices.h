/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a resident job the devices of its node that everybody may use, such as /dev/fuse. Those of
 * a group stay out, because system groups have different numbers on different nodes.
 */
#ifndef MOSIX_JOB_CONTAINER_NODE_DEVICES_H
#define MOSIX_JOB_CONTAINER_NODE_DEVICES_H

/* Adds them to the job's own /dev, which lies at @dev. Returns 0 or a negative errno. */
int node_devices_copy(const char *dev);

#endif
