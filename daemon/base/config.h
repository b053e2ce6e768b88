/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The configuration that the daemon runs with: what the administrator wrote
 * (common/config/node_config.h) and this node's number, which a node that no map names has from its
 * seeds. A reload either takes all of it or leaves the old as it was.
 */
#ifndef MOSIX_DAEMON_BASE_CONFIG_H
#define MOSIX_DAEMON_BASE_CONFIG_H

#include "common/config/exports.h"
#include "common/config/settings.h"
#include "common/err.h"
#include "common/net/cluster_key.h"
#include <stdint.h>

struct config {
	struct conf conf;
	struct map map;
	struct exports exports;
	uint8_t peer_key[KEY_SIZE];
	uint8_t mfs_key[KEY_SIZE];
	uint8_t gossip_key[KEY_SIZE];
	uint32_t self;       /* own node number */
	bool in_map;         /* the map names this node */
	bool fixed;          /* the administrator set the number, by the map or by [node] number */
	struct map_node own; /* this node, in the map or not */
};

/* Reads the files at the start. A node that no map names has no number yet. Returns 0, or a
 * negative errno and leaves @ret untouched. */
int config_load(struct config *ret, const char *path, struct err *e);
/* The same while the daemon runs with @old. Refuses changes of the node's number and port. */
int config_reload(struct config *ret, const struct config *old, const char *path, struct err *e);
void config_done(struct config *c);

const struct map_node *config_self(const struct config *c);

#endif
