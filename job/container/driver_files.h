/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives a job with NVIDIA cards the driver of its node, and an ld.so.cache that leads there. */
#ifndef MOSIX_JOB_CONTAINER_DRIVER_FILES_H
#define MOSIX_JOB_CONTAINER_DRIVER_FILES_H

#include "job/container/container.h"

/* Adds the mounts to @c, which must have those of home and its /run. */
int driver_files_add(struct container *c, struct err *e);

#endif
