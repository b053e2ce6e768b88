/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * /etc/mosix/exports says which of this node's files other nodes may read and write; see
 * mosix-exports(5). mosixd reads the file and mosix-mfsd enforces it.
 */
#ifndef MOSIX_COMMON_CONFIG_EXPORTS_H
#define MOSIX_COMMON_CONFIG_EXPORTS_H

#include <stddef.h>

#include "common/config/settings.h"

#define CONF_EXPORTS CONF_DIR "/exports"
#define EXPORTS_MAX 256       /* lines */
#define EXPORT_RANGES_MAX 128 /* node ranges per line */

/* These values are sent in MfsExport and must not change. */
enum export_access {
	EXPORT_NONE = 0,
	EXPORT_READ = 1,
	EXPORT_WRITE = 2,
};

struct export
{
	char *path;      /* absolute, without ".", ".." or a trailing "/" */
	uint32_t *nodes; /* pairs: first and last node of each range */
	size_t node_words;
	enum export_access access;
};

struct exports {
	struct export *list;
	size_t count;
};

/*
 * Reads the file, and looks up node names in @map. A missing file exports everything. Returns 0, or
 * a negative errno with file and line in @e.
 */
int exports_load(struct exports *ret, const char *path, const struct map *map, struct err *e);
/*
 * Sets @warning if a line names a path that does not exist, perhaps because it has wildcards. That
 * is no error: it may appear later.
 */
void exports_warn_of_missing(const struct exports *all, struct err *warning);
/* Appends a copy of @x. Returns 0 or -ENOMEM. */
int exports_add(struct exports *all, const struct export *x);
void exports_done(struct exports *all);
bool exports_are_equal(const struct exports *a, const struct exports *b);

/*
 * Returns the access that @node has to @path. The line with the longest matching path decides;
 * among equal paths, the last line does. Without a matching line the result is EXPORT_WRITE.
 */
enum export_access exports_access(const struct exports *all, uint32_t node, const char *path);
/* True if a line that is in force gives @node at least the access @least to @path or to a path
 * below it. */
bool exports_has_access_below(const struct exports *all, uint32_t node, const char *path,
			      enum export_access least);
/* True if @node has the same access to everything below @path as to @path itself. */
bool exports_are_uniform(const struct exports *all, uint32_t node, const char *path);
/* True if @node may not write to @path, or to something below it. */
bool exports_restrict_tree(const struct exports *all, uint32_t node, const char *path);

#endif
