/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Records of data that a job has written, that the file's node could not store, and that no call
 * has reported to the job. mosix-mfs writes them. While a job has one, its guest lets it neither
 * move nor be saved, and replaces an exit status of 0.
 *
 * A record is a symbolic link below /run/mosix, so it appears whole and outlives these processes.
 */
#ifndef MOSIX_COMMON_MFS_LOST_WRITES_H
#define MOSIX_COMMON_MFS_LOST_WRITES_H

#include <stdint.h>

#include "common/err.h"

#define LOST_WRITES_STATUS 125 /* as for any failure of mosix-run itself */

/* @file is the open file that may still report the error, or 0. Returns 0 or a negative errno. */
int lost_writes_add(uint64_t job, uint64_t file, const char *text);
/* Removes the record of @file, because a call has reported its error. */
void lost_writes_remove(uint64_t job, uint64_t file);
/* Returns true if the job has a record, and then gives the text of one. */
bool lost_writes_find(uint64_t job, struct err *ret);
void lost_writes_forget(uint64_t job);

#endif
