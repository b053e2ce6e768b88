/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The configuration that mosixd runs with: the administrator's files (common/config/node_config.h),
 * the derived keys, and this node's number, which comes from the map or else from the seeds. A
 * reload applies all of the new configuration or none of it.
 */
#ifndef MOSIX_DAEMON_BASE_CONFIG_H
#define MOSIX_DAEMON_BASE_CONFIG_H

#include <stdint.h>

#include "common/config/exports.h"
#include "common/config/settings.h"
#include "common/err.h"
#include "common/net/cluster_key.h"

struct config {
	struct conf conf;
	struct map map;
	struct exports exports;
	uint8_t peer_key[KEY_SIZE];
	uint8_t mfs_key[KEY_SIZE];
	uint8_t relay_key[KEY_SIZE];
	uint8_t gossip_key[KEY_SIZE];
	uint8_t checkpoint_key[KEY_SIZE]; /* vouches for checkpoints at a new home */
	uint32_t self;                    /* own node number */
	bool in_map;                      /* the map lists this node */
	bool number_fixed;                /* the map or [node] number sets the number */
	struct map_node own_node;         /* this node, whether the map lists it or not */
};

/*
 * Reads the files at start-up. A node that the map does not list has no number yet. Returns 0, or a
 * negative errno and leaves @ret untouched.
 */
int config_load(struct config *ret, const char *path, struct err *e);
/* Like config_load(), while the daemon runs with @old. Refuses a new node number or port. */
int config_reload(struct config *ret, const struct config *old, const char *path, struct err *e);
void config_done(struct config *c);

#endif
