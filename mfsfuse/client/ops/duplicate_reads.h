/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers READs on the sealed mount from a duplicate (duplicates.h). */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_DUPLICATE_READS_H
#define MOSIX_MFSFUSE_CLIENT_OPS_DUPLICATE_READS_H

#include "mfsfuse/client/inodes/calls.h"

/* Returns true if it takes over the unsent READ, which may still go to the server later. */
bool duplicate_reads_take(struct call *c);

#endif
