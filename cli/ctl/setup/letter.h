/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What one node tells a machine that joins. It holds the cluster key: whoever reads it is root on
 * all nodes.
 */
#ifndef MOSIX_CLI_CTL_SETUP_LETTER_H
#define MOSIX_CLI_CTL_SETUP_LETTER_H

#include "cli/ctl/ctl.h"
#include "common/config/settings.h"
#include "common/net/cluster_key.h"

struct letter {
	uint8_t key[KEY_SIZE];
	uint32_t number; /* that is free; 0 = none was chosen */
	uint16_t port;
	uint32_t grace;
	char seeds[CONF_SEEDS * 24]; /* as mosixd.conf has them */
	char *map;                   /* text of the map, or NULL */
};

void letter_done(struct letter *l);
/* Writes a letter of this node to the machine with this host name, "" if that is not known. 0, or
 * an exit status after having said why. */
int letter_write(struct ctl *ctl, const char *name, struct letter *ret);
/* True if it is a host name and nothing else. */
bool letter_name_ok(const char *name);
json_t *letter_to_json(const struct letter *l);
/* Reads the JSON text of a letter, which another machine has sent. 0 or negative. */
int letter_read(const char *text, struct letter *ret, struct err *e);

#endif
