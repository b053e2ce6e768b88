/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks which clients of mosix-mfsd have a file open for writing. Programs on different nodes that
 * map one file do not see each other's stores, unless they protect them with file locks. So the
 * server forbids mappings to a client that opens a file for reading and writing while another node
 * has it open for writing and no program uses locks.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SHARING_WRITERS_H
#define MOSIX_MFSFUSE_SERVER_SHARING_WRITERS_H

#include "common/cleanup.h"
#include "mfsfuse/server/session/session.h"

/* A client's open file or lock owner. */
struct writer;

/* In place of a job, for a lock owner. It can write only through an open file. */
constexpr uint32_t WRITER_OF_LOCKS = UINT32_MAX;

/*
 * Records that the session has opened @fd with @flags. @job is the number of one of this home's
 * jobs, or 0 if that is not known. Returns NULL if the file is not open for writing, or without
 * memory.
 */
struct writer *writer_new(struct session *s, uint32_t job, int fd, int flags);
/*
 * Records that the client lets programs map the file. After this, only writer_close() may free @w.
 */
void writer_allow_mapping(struct writer *w, int fd, const struct mfs_fh *node, bool is_remote);
/*
 * Closes @fd and then frees its writer, which may be NULL. close(2) can be slow, and until it
 * returns the descriptor must not be mistaken for that of a local process.
 */
void writer_close(struct writer *w, int fd);
void writer_freep(struct writer **w);
#define _cleanup_writer_ _cleanup_(writer_freep)
/* Records that the client has taken a lock through @w. Ignores NULL. */
void writer_note_lock(struct writer *w, int fd);
/* Tell what writer_allow_mapping() and writer_note_lock() have recorded. False for NULL. */
bool writer_may_map(const struct writer *w);
bool writer_has_seen_lock(const struct writer *w);

/*
 * Returns true if another session opened the file for writing before @w and no client uses locks.
 * Waits briefly for files that are being closed and, if @patient, for the first lock of a writer
 * that has just opened the file. A wait that has timed out is not repeated for a while.
 */
bool writer_check_conflict(struct writer *w, bool patient);

/*
 * True if a process of this node has the file open for writing and holds no record lock. @s is
 * about to open the file. Needs the server's capabilities; waits for a lock if @patient.
 */
bool writers_are_local(const struct session *s, int fd, bool patient);

/* The only session that writes a file (lone_mappers.h). */
struct lone_mapper {
	const struct session *s; /* NULL: there is none */
	struct mfs_fh node;
};

enum lone_claim {
	LONE_REFUSED, /* another session writes the file, or another writer has just come */
	LONE_CLAIMED, /* the caller must search for local writers, and confirm the claim */
	LONE_HELD,
};

/* Tries to make the session of @w, which may be NULL, the lone mapper. */
enum lone_claim writer_claim_lone(struct writer *w, const struct mfs_fh *node);
/* Returns false, and gives the claim up, unless @is_alone and no writer has come since. */
bool writer_confirm_lone(struct writer *w, bool is_alone);
/*
 * Returns the lone mapper, unless that is @s. If there is one, nobody becomes it until the caller
 * has asked it to share and has called writers_end_sharing().
 */
struct lone_mapper writers_begin_sharing(const struct session *s, int fd);
void writers_end_sharing(int fd);

/* True if a client has the file open for writing. */
bool writers_exist(int fd);
/* The same, without the copies of its job @seq that home has given up. Needs root. */
bool writers_exist_beside_lost(int fd, uint32_t seq);

/* True if a client may map the file and no client uses locks. Stores the file's handle in @ret. */
bool writers_find_mappable(int fd, struct mfs_fh *ret);
/*
 * Waits briefly until the clients that may map the file have closed it or use locks. Returns false
 * if a process of this node must not map the file. The session @ignored (or NULL) does not count.
 */
bool writers_wait_until_mappable(int fd, const struct session *ignored);

#endif
