/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and checks this node's mosixd.conf, mosix.map, exports and cluster key together. mosixd and
 * "mosixctl config check" both use this code, so they accept exactly the same files.
 */
#ifndef MOSIX_COMMON_CONFIG_NODE_CONFIG_H
#define MOSIX_COMMON_CONFIG_NODE_CONFIG_H

#include <stddef.h>

#include "common/config/exports.h"
#include "common/config/settings.h"
#include "common/err.h"
#include "common/net/cluster_key.h"

enum config_warning { WARNING_OF_RETIRED, WARNING_OF_TREES, WARNING_OF_EXPORTS, CONFIG_WARNINGS };

struct node_config {
	struct conf conf;
	bool conf_exists; /* false: the file is missing, and the defaults apply */
	bool conf_good;
	struct map map; /* empty if the file is missing, which is allowed with seeds */
	bool map_good;
	struct exports exports;
	uint8_t key[KEY_SIZE];
	bool key_good;
	/* This machine's entry in the map. Its number is 0 if it joins through a seed. */
	struct map_node own;
	/* All errors, in the order in which the administrator should fix them. */
	struct err problems[4];
	size_t problem_count;
	/* Each names something that is valid but has no effect, or is "". */
	struct err warnings[CONFIG_WARNINGS];
};

/*
 * Reads all four files; the defaults apply if CONF_FILE is missing. Returns 0, or the negative
 * errno of problems[0]. Call node_config_done() in either case.
 */
int node_config_load(struct node_config *ret, const char *path);
void node_config_done(struct node_config *c);
/*
 * Returns the address at which the nodes of @m reach this machine. It is needed when /etc/hosts
 * maps the machine's own name to a loopback address.
 */
struct in_addr node_config_guess_address(const struct map *m);

#endif
