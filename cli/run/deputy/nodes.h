/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The nodes on which the job may run, and their names. It asks mosixd only if an option needs that,
 * because a request would delay the start.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_NODES_H
#define MOSIX_CLI_RUN_DEPUTY_NODES_H

#include <stddef.h>
#include <stdint.h>

#include "cli/run/deputy/job_start.h"

struct nodes;

struct nodes *nodes_new(const struct run_opts *opts);
void nodes_free(struct nodes *n);

/* Resolves --on, unless opts->allowed is set. Returns 0, or a negative errno with @e set. */
int nodes_resolve(struct nodes *n, struct err *e);
const struct job_nodes *nodes_allowed(const struct nodes *n);
/* Returns true if --node and --on let the job run at home, and false if that is unknown. */
bool nodes_allow_home(struct nodes *n);

/* Fetches the names, unless they are known. */
void nodes_learn_names(struct nodes *n);
/* Returns the name of @node if it is known, or else its number in @buf. */
const char *nodes_name(const struct nodes *n, uint32_t node, char *buf, size_t size);

#endif
