/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * /etc/mosix/exports: which of this node's files other nodes may read and write. See
 * mosix-exports(5).
 */
#ifndef MOSIX_COMMON_CONFIG_EXPORTS_H
#define MOSIX_COMMON_CONFIG_EXPORTS_H

#include "common/config/settings.h"
#include <stddef.h>

#define CONF_EXPORTS CONF_DIR "/exports"
#define EXPORTS_MAX 256       /* lines */
#define EXPORT_RANGES_MAX 128 /* of nodes in a line */

/* These numbers are in MfsExport. */
enum export_access {
	EXPORT_NONE = 0,
	EXPORT_READ = 1,
	EXPORT_WRITE = 2,
};

struct export
{
	char *path;      /* absolute, without ".", ".." and a final "/" */
	uint32_t *nodes; /* first and last of each range */
	size_t node_words;
	enum export_access access;
};

struct exports {
	struct export *list;
	size_t count;
};

/* Reads the file; if there is none, everything is offered. Finds the names of nodes in @map. 0, or
 * negative with file and line in @e. */
int exports_load(struct exports *ret, const char *path, const struct map *map, struct err *e);
/* Adds a copy of @x. 0 or negative. */
int exports_add(struct exports *all, const struct export *x);
void exports_done(struct exports *all);
bool exports_are_equal(const struct exports *a, const struct exports *b);

/* What @node may do at @path, by the longest path above it, and of equal ones by the last line. */
enum export_access exports_access(const struct exports *all, uint32_t node, const char *path);
/* True if a line names something below @path and gives @node @least or more there. */
bool exports_lead_below(const struct exports *all, uint32_t node, const char *path,
			enum export_access least);

#endif
