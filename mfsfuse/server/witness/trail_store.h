/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps trails on disk, and in /run the list of those that are being followed. Needs root. */
#ifndef MOSIX_MFSFUSE_SERVER_WITNESS_TRAIL_STORE_H
#define MOSIX_MFSFUSE_SERVER_WITNESS_TRAIL_STORE_H

#include "mfsfuse/server/witness/trail.h"

struct trail_name {
	char s[32];
};

struct trail_name trail_store_name(uid_t uid, uint64_t first_start_usec);
/* Fills the zeroed @ret, unless the file is missing or damaged. */
void trail_store_read(const struct trail_name *name, struct trail *ret);
/* Waits for the disk. On failure it removes the old file, which may lack a foreign write. */
bool trail_store_write(const struct trail_name *name, const struct packer *packed);
/* Removes the oldest trails when all together take too much room. */
void trail_store_prune(void);

/* Enters @job into the list, or without a @name removes it. */
void trail_store_list(uint64_t job, const struct trail_name *name);
void trail_store_each_listed(void (*visit)(const struct trail_name *name));

#endif
