/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A *stamp* is the part of a file's attributes that changes with its contents. */
#ifndef MOSIX_MFSFUSE_CLIENT_RULES_STAMPS_H
#define MOSIX_MFSFUSE_CLIENT_RULES_STAMPS_H

#include <stdint.h>

#include "mfsfuse/wire/wire.h"

struct stamp {
	uint64_t size;
	int64_t mtime, ctime;
	uint32_t mtime_ns, ctime_ns;
};

struct stamp stamp_of(const struct mfs_attr *a);
/* The first compares size and mtime, the second also the ctime. */
bool stamp_is_same_data(struct stamp a, struct stamp b);
bool stamp_is_same_version(struct stamp a, struct stamp b);

#endif
