/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes an ordinary job of the images of a process that has left its family (ckpt/preload/graft.h).
 * All this happens at the destination, so the original stays as it was in case the move fails.
 * The functions return 0 or a negative errno.
 */
#ifndef MOSIX_CKPT_STATE_GRAFTED_H
#define MOSIX_CKPT_STATE_GRAFTED_H

#include <sys/types.h>

#include "ckpt/worker.pb-c.h"

#define GRAFTED_MAX 16 /* the process and its descendants */

/* Puts it into the session of its new init, and gives it the job's pipes. */
int grafted_edit_images(int images, const Worker__Graft *g, Worker__Extra *extra);
/*
 * Call this for each restored process, under thread_stops_call(). Marks the places of the
 * semaphores, and takes from init the capability that criu needed at the source.
 */
int grafted_complete(const Worker__Graft *g, pid_t pid, pid_t inner);

#endif
