/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements stamps.h. */
#include "mfsfuse/client/rules/stamps.h"

struct stamp stamp_of(const struct mfs_attr *a)
{
	return (struct stamp){
		.size = a->size,
		.mtime = a->mtime,
		.ctime = a->ctime,
		.mtime_ns = a->mtime_ns,
		.ctime_ns = a->ctime_ns,
	};
}

bool stamp_is_same_data(struct stamp a, struct stamp b)
{
	return a.size == b.size && a.mtime == b.mtime && a.mtime_ns == b.mtime_ns;
}

bool stamp_is_same_version(struct stamp a, struct stamp b)
{
	return stamp_is_same_data(a, b) && a.ctime == b.ctime && a.ctime_ns == b.ctime_ns;
}
