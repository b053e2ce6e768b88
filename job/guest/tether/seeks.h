/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Judges a call that names an offset in a job's output.
 *
 * The file of "mosix-run -o" appends, so that the job overwrites neither our notices nor the lines
 * of other writers. But Linux then ignores the offset. So the file stops appending when the job
 * first names another offset for descriptor 1 or 2.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_SEEKS_H
#define MOSIX_JOB_GUEST_TETHER_SEEKS_H

#include "common/system/held_call.h"

/* True for lseek(), pwrite() and its relatives. */
bool seek_is_call(int number);
/* Call it in an inspector. Returns false if the descriptor has no offset, like a relayed file. */
bool seek_prepare(const struct held_call *call);

#endif
