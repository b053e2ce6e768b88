/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds the working directories of a client's jobs open, as a local process would. So their file
 * systems stay mounted, and the client learns where a directory is after a rename.
 */
#ifndef MOSIX_MFSFUSE_SERVER_OPS_WORKING_DIRECTORIES_H
#define MOSIX_MFSFUSE_SERVER_OPS_WORKING_DIRECTORIES_H

#include "mfsfuse/server/session/request.h"

int op_work_in(struct request *rq, struct reply *rp);
/* Closes the directories, which may be NULL. */
void held_dirs_free(struct held_dirs *held);

#endif
