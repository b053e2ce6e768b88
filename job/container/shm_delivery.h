/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job's own /dev/shm ends with its last copy. So a child of the guest moves what the job has left
 * there to the /dev/shm of its home, as the job's user. It overwrites nothing: a file whose name is
 * taken gets another, and a directory joins one of the same user. Files that do not fit there go
 * to a new directory in the one where the job was started.
 *
 * Regular files, directories and symbolic links are delivered, without set-ID bits. Semaphores and
 * the files that a move leaves there are not.
 */
#ifndef MOSIX_JOB_CONTAINER_SHM_DELIVERY_H
#define MOSIX_JOB_CONTAINER_SHM_DELIVERY_H

#include "job/container/container.h"
#include "proto/mosix.pb-c.h"

/* True if the job has left something to deliver. */
bool shm_delivery_is_due(const struct container *c, const Mosix__JobSpec *spec);
/*
 * Starts the child, when the job has no processes any more. @tree is the home node's "/". Returns
 * a pipe that becomes readable at the end, or a negative errno. The child outlives the caller, but
 * waits for an unreachable home only while the pipe is open.
 */
int shm_delivery_start(const struct container *c, const Mosix__JobSpec *spec, const char *tree);
/*
 * Takes the result of shm_delivery_start(), and waits for the end. Sets @ret to what the user must
 * be told, which is empty if all files have kept their names.
 */
void shm_delivery_finish(int started, struct err *ret);

#endif
