/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The format of a profile: the names and contents that the jobs of one user and program have
 * needed from home (doc/files.md). It is a sequence of {u8 kind, u8 piece, string path}.
 */
#ifndef MOSIX_MFSFUSE_WIRE_PROFILE_H
#define MOSIX_MFSFUSE_WIRE_PROFILE_H

#include "mfsfuse/wire/wire.h"

#define PROFILE_BYTES_MAX (128u << 10)
#define PROFILE_PATH_MAX 512u /* with the final zero */
#define PROFILE_PIECES 256u   /* of MFS_DATA_MAX bytes each; the rest of a file is left out */

enum profile_kind {
	PROFILE_NAME = 0,        /* a lookup on the ordinary mount */
	PROFILE_SEALED_NAME = 1, /* a lookup on the sealed mount */
	PROFILE_PIECE = 2,       /* a piece of a file there */
};

struct profile_entry {
	uint8_t kind, piece;
	char path[PROFILE_PATH_MAX]; /* absolute, of names that mfs_parse_name() accepts */
};

/* True if it names a path that its mount shows to jobs. */
bool profile_entry_is_valid(const struct profile_entry *e);
/* Appends the entry, unless the profile is full. */
void profile_put(struct packer *profile, const struct profile_entry *e);
/* Returns 1 for a valid entry, 0 at the end, or -EPROTO. */
int profile_get(struct unpacker *in, struct profile_entry *ret);
/* Appends the entries of @in that @profile lacks, as far as they fit. Returns 0 or -EPROTO. */
int profile_merge(struct packer *profile, struct unpacker in);

#endif
