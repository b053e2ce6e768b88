/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the files of NVIDIA's driver on this node. They must match the node's kernel module, so a
 * job cannot use those of its home. AMD's libraries work with any module.
 */
#ifndef MOSIX_JOB_GPUS_DRIVER_H
#define MOSIX_JOB_GPUS_DRIVER_H

#include <limits.h>

#include "job/gpus/ld_cache.h"

/* Where the job finds them. */
#define DRIVER_LIB_IN_JOB "/run/gpu/lib"
#define DRIVER_BIN_IN_JOB "/run/gpu/bin"
#define DRIVER_LIBRARIES_MAX 128

struct driver {
	char *cache;                                       /* the node's; it holds the strings */
	struct ld_library libraries[DRIVER_LIBRARIES_MAX]; /* in the order of that cache */
	size_t count;
	bool has_cuda;
	const char *smi; /* the path of nvidia-smi, or NULL */
};

/* Finds nothing if the node's cache cannot be read. */
void driver_find(struct driver *ret);
void driver_done(struct driver *d);

#endif
