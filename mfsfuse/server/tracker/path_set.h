/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A set of borrowed paths. Fill it, sort it, search it, and free @paths. */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_PATH_SET_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_PATH_SET_H

#include <stdlib.h>
#include <string.h>

#include "common/array.h"

struct path_set {
	const char **paths;
	size_t count, room;
};

/* Returns 0 or -ENOMEM. */
static inline int path_set_add(struct path_set *s, const char *path)
{
	return ARRAY_APPEND(s->paths, s->room, s->count, path);
}

static inline int path_set_compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static inline void path_set_sort(struct path_set *s)
{
	if (s->count)
		qsort(s->paths, s->count, sizeof(*s->paths), path_set_compare);
}

static inline bool path_set_has(const struct path_set *s, const char *path)
{
	return s->count && bsearch(&path, s->paths, s->count, sizeof(*s->paths), path_set_compare);
}

#endif
