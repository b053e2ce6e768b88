/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The letter is the data that mosixctl invite gives to mosixctl join on a new machine: cluster key,
 * seeds, shared settings and a node number. Anyone who reads the key is root on all nodes.
 */
#ifndef MOSIX_CLI_CTL_SETUP_LETTER_H
#define MOSIX_CLI_CTL_SETUP_LETTER_H

#include "cli/ctl/core/ctl.h"
#include "common/config/settings.h"
#include "common/net/cluster_key.h"

struct letter {
	uint8_t key[KEY_SIZE];
	uint32_t number; /* a free node number; 0 = none was chosen */
	uint16_t port;
	uint32_t grace;              /* seconds for which jobs outlive a dead node */
	char seeds[CONF_SEEDS * 24]; /* in the format of mosixd.conf */
	char *map;                   /* text of the map, or NULL */
};

void letter_done(struct letter *l);
/*
 * Fills in this node's letter for the machine with the host name @name ("" if unknown). Returns 0,
 * or an exit status after printing why.
 */
int letter_write(struct ctl *ctl, const char *name, struct letter *ret);
/* True if @name has only the characters of a host name, and so is safe in a shell command. */
bool letter_is_valid_name(const char *name);
/* Writes the key as hexadecimal digits. The caller wipes @ret after use. */
void letter_key_text(const struct letter *l, char ret[2 * KEY_SIZE + 1]);
json_t *letter_to_json(const struct letter *l);
/*
 * Parses and validates the JSON text of a letter from another machine. Returns 0 or a negative
 * errno.
 */
int letter_read(const char *text, struct letter *ret, struct err *e);

#endif
