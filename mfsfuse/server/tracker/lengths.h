/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Notes how long files are at a checkpoint. An event comes after its write and has no offset, so
 * the write tracker must know beforehand each file that the job may append to.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_LENGTHS_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_LENGTHS_H

#include "common/witness/request.h"
#include "mfsfuse/server/tracker/path_set.h"
#include "mfsfuse/server/tracker/watch.h"

/* Serves WITNESS_WATCH: finds and measures such files, so that little is left for the freeze. */
void lengths_prepare(struct watch *w, const struct witness_request *m);
/* Serves WITNESS_MARK. */
void lengths_mark(struct watch *w, const struct witness_request *m);
/* Adds what a restore has brought to the checkpoint of @epoch: new outputs, and files put back. */
void lengths_adopt(struct watch *w, const struct witness_request *m, uint32_t epoch,
		   const struct path_set *returned);

#endif
