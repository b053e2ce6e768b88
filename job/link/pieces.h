/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers where a stream of output may be cut. A pipe keeps each write of up to PIPE_BUF bytes
 * whole, and programs that share a pipe rely on that. So the deputy must not end a write in the
 * middle of one of the job's.
 *
 * A *piece* is a run of bytes that may be cut at its ends, and at each multiple of PIPE_BUF from
 * its start. The guest reads pieces from the job's pipe (job/container/pipe_pieces.h), the link
 * sends each frame as a piece, and the deputy writes pieces. Offsets are those of the stream.
 */
#ifndef MOSIX_JOB_LINK_PIECES_H
#define MOSIX_JOB_LINK_PIECES_H

#include <stddef.h>
#include <stdint.h>

#include "common/pack.h"
#include "job/link/fifo.h"

/* A zeroed struct is one piece that starts at offset 0. */
struct pieces {
	uint64_t first;    /* where the oldest piece starts */
	struct fifo later; /* a u64 for each further one */
};

/* Appends a piece of @len bytes at @end, the present end. Joins it to the last one if it can. */
void pieces_add(struct pieces *p, uint64_t end, size_t len);
/* Forgets the pieces that end at or before @offset. */
void pieces_drop(struct pieces *p, uint64_t offset);
void pieces_done(struct pieces *p);

/*
 * Returns the length of the longest piece that starts at @from, ends by @end, and has at most @max
 * bytes. That may be 0 if @max is below PIPE_BUF.
 */
size_t pieces_next(const struct pieces *p, uint64_t from, uint64_t end, size_t max);
/*
 * Returns how many bytes to give to one write() on a pipe. The kernel may let other writers in
 * after any page, and counts the pages from the end of a write.
 */
size_t pieces_next_write(const struct pieces *p, uint64_t from, uint64_t end);

/* These carry the pieces between @from and @end to a stream that may have other offsets. */
void pieces_pack(const struct pieces *p, uint64_t from, uint64_t end, struct packer *to);
void pieces_unpack(struct pieces *p, uint64_t from, uint64_t end, struct unpacker *u);

#endif
