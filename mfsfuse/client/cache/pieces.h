/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps for a few seconds what mosix-mfs has learnt about a sealed file before the kernel asks.
 * Like the kernel's pages, a piece counts only under the delegation under which it was requested.
 * Call these functions with no lock held.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_PIECES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_PIECES_H

#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/open_files.h"

enum piece_kind {
	PIECE_HASHES,       /* the reply to a HASHES */
	PIECE_NO_DUPLICATE, /* empty: this node has no such file (duplicates.h) */
};

/* Identifies the present delegation of a file that everybody may read. 0 if there is none. */
uint64_t pieces_version(struct inode *i);
/* Adds an empty piece. */
void pieces_mark(struct inode *i, enum piece_kind kind);
bool pieces_has_mark(struct inode *i, enum piece_kind kind);
/* Makes a call for the hashes around @offset of a pinned reader, or returns NULL. */
struct call *pieces_call(struct file *reader, uint64_t offset);
/* Keeps the result of such a call. Returns false if it is of no use, or there is no room. */
bool pieces_take(const struct call *c, const struct result *r);
/*
 * Copies @len bytes at @offset of all the file's hashes in a row. Returns how many
 * there were before the first missing piece.
 */
size_t pieces_copy(struct inode *i, uint64_t offset, size_t len, uint8_t *ret);
/* Frees the old pieces. Call it about once a second. */
void pieces_expire(void);

#endif
