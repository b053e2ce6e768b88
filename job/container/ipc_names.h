/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Programs find a System V object by its key, and a POSIX semaphore by its name. A job has its own
 * of both, so they keep no other program out. The guest lists these names, and home compares them
 * with those of other programs (daemon/home/warnings.h).
 */
#ifndef MOSIX_JOB_CONTAINER_IPC_NAMES_H
#define MOSIX_JOB_CONTAINER_IPC_NAMES_H

#include <sys/types.h>

#include "job/container/container.h"

#define IPC_NAMES_MAX 8
#define IPC_NAME_MAX 80 /* bytes, with the final zero */

/* The names read like "System V segment 0x00000d3c". The job chooses their last word. */
struct ipc_names {
	size_t count;
	char names[IPC_NAMES_MAX][IPC_NAME_MAX];
};

/* Adds the first keys in the ipc namespace of @init. The caller stays in that namespace. */
void ipc_names_add_keys(struct ipc_names *list, pid_t init);
/* Adds the first semaphores in the container's own /dev/shm. */
void ipc_names_add_semaphores(struct ipc_names *list, const struct container *c);
/* True if this node has an object of that name which @uid may use. Any @name is safe. */
bool ipc_name_exists(const char *name, uid_t uid);

#endif
