/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's part in handing over locks at home (lock_handover.h): tells mosix-mfsd how the move
 * goes on, through the connection that the worker has made.
 */
#ifndef MOSIX_CKPT_LOCKS_LOCK_OUTCOME_H
#define MOSIX_CKPT_LOCKS_LOCK_OUTCOME_H

/*
 * For the source's guest, before its vote: has the server guard the pledged locks until the old
 * copy has ended, or until lock_outcome_keep(). Returns 0, or a negative errno if the server is
 * gone.
 */
int lock_outcome_bind(int connection);
/* Tells the server that the copy on this node keeps its locks. Closes *@connection, if not -1. */
void lock_outcome_keep(int *connection);

#endif
