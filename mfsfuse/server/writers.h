/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who has a file open for writing. Programs on several nodes that map one file do not see what the
 * others store there, unless they protect it with locks of the file. So whoever opens a file for
 * reading and writing while another node has it open for writing, and nobody uses locks, is told
 * that it must not be mapped.
 */
#ifndef MOSIX_MFSFUSE_SERVER_WRITERS_H
#define MOSIX_MFSFUSE_SERVER_WRITERS_H

#include "mfsfuse/server/server.h"

/* One open file, or owner of locks, of a client. */
struct writer;

/* Notes that the session has @fd, opened with @flags. NULL: not for writing, or no memory. */
struct writer *writer_new(struct session *s, int fd, int flags);
/* Notes that its client lets programs map the file. Only writer_close() may end @w afterwards. */
void writer_may_map(struct writer *w, int fd, const struct mfs_fh *node);
/* Closes @fd and frees its writer, which may be NULL. close(2) can be slow, and until it returns
 * nobody must take the descriptor for that of a local process. */
void writer_close(struct writer *w, int fd);
void writer_freep(struct writer **w);
#define _cleanup_writer_ _cleanup_(writer_freep)
/* A lock was taken through it. NULL is ignored. */
void writer_locks(struct writer *w, int fd);

/* True if another session had the file open for writing before @w, and no client uses locks. Waits
 * a moment for the end of what is being closed, and if @patient for the first lock of who has just
 * opened it; but not again and again. */
bool writer_is_disturbed(struct writer *w, bool patient);

/* True if a process of this node has the file open for writing and holds no record lock. That is
 * not known while a client has it open, too. @s is about to open it. Needs the server's own
 * capabilities; waits for a lock if @patient. */
bool writers_are_local(const struct session *s, int fd, bool patient);

/* True if a client has the file open for writing. */
bool writers_exist(int fd);

/* True if a client may map the file and none uses locks. Clients know the file as @ret. */
bool writers_find_mappable(int fd, struct mfs_fh *ret);
/* Waits a moment until clients that may map the file have closed it or use locks. False: a process
 * of this node must not map it. */
bool writers_wait_until_mappable(int fd);

#endif
