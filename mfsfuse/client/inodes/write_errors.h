/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the errors of writes that the server has failed after they had returned: early writes
 * (write_back/queue.h), stores to a mapping, and writes to a network file system. Until a call
 * has reported such an error, it is on record for the job (common/mfs/lost_writes.h).
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_WRITE_ERRORS_H
#define MOSIX_MFSFUSE_CLIENT_INODES_WRITE_ERRORS_H

#include "mfsfuse/client/inodes/calls.h"

/* These take a positive errno, and need no lock to be held. */

/* Keeps @err for the later calls on the open file of @c. */
void write_error_keep(const struct call *c, int err);
/* The same for the FLUSH @c, unless a program that lives on gets it from its own close(2). */
void write_error_at_close(const struct call *c, int err);
/* Records that pages of a mapping are lost. At home the store itself would have failed. */
void write_error_of_pages(const struct call *c, int err);

/*
 * Return the file's error, or 0. Any process may close a copy of the descriptor, and many ignore
 * the result. So only write(2) and fsync(2) clear the error, with write_error_take().
 */
int write_error_peek(struct file *f);
int write_error_take(struct file *f);
/* Call it when the file ends. */
void write_error_forget(struct file *f);

#endif
