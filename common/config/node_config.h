/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and checks this node's mosixd.conf, mosix.map, exports and cluster key together. mosixd and
 * "mosixctl config check" both read them here, so that one accepts what the other does.
 */
#ifndef MOSIX_COMMON_CONFIG_NODE_CONFIG_H
#define MOSIX_COMMON_CONFIG_NODE_CONFIG_H

#include "common/config/exports.h"
#include "common/config/settings.h"
#include "common/err.h"
#include "common/net/cluster_key.h"
#include <stdbool.h>
#include <stddef.h>

struct node_config {
	struct conf conf;
	bool conf_there; /* false: the defaults apply */
	bool conf_good;
	struct map map; /* no nodes: there is none, and with seeds there need not be */
	bool map_good;
	struct exports exports;
	uint8_t key[KEY_SIZE];
	bool key_good;
	/* This machine, as the map has it; number 0: it joins by a seed. */
	struct map_node own;
	/* All that is wrong, in the order in which it is to be mended. */
	struct err problems[4];
	size_t problem_count;
};

/* Reads all of them; without a mosixd.conf at CONF_FILE the defaults apply. 0, or the negative
 * errno of problems[0]. Either way @ret is to be given to node_config_done(). */
int node_config_load(struct node_config *ret, const char *path);
void node_config_done(struct node_config *c);

#endif
