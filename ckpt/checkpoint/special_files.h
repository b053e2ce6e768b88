/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes a checkpoint keep what criu needs besides the files that the job holds: the directories of
 * its unix sockets, the files that it watches, and a name for each file that has lost one of
 * several. In a move all these are still there.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_SPECIAL_FILES_H
#define MOSIX_CKPT_CHECKPOINT_SPECIAL_FILES_H

#include "ckpt/checkpoint/saved_job.h"
#include "ckpt/images.pb-c.h"
#include "common/err.h"

/*
 * Adds them to the job's list; call it when criu has written the @images. Returns 0, or a negative
 * errno with a message in @e: -ENOTSUP if the job could not be restored.
 *
 * Refuses to park a job with any of these or a named pipe: it would miss events and clients.
 */
int special_files_add(const struct saved_job *job, int images, struct err *e);
/* Gets the path at which criu will bind @s, which may be NULL. Returns false if there is none. */
bool special_files_socket_path(const Image__UnixSocket *s, char ret[PATH_MAX]);

#endif
