/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and writes values in Slurm's notation. Nothing here prints a message or keeps memory. */
#ifndef MOSIX_CLI_SLURM_VALUES_H
#define MOSIX_CLI_SLURM_VALUES_H

#include <stdint.h>
#include <stdio.h>

#include "common/job_id.h"

#define HOSTS_MAX 65536

/* Reads the ID with which *@text begins, and advances *@text. Returns its job, or 0. */
uint64_t id_take(const char **text);

/* Likewise reads "FIRST-LAST", or one number that is both. */
bool range_take(const char **text, uint32_t *ret_first, uint32_t *ret_last);

/* Returns seconds in whole minutes, 0 for no limit, or -1. */
int64_t time_limit_parse(const char *text);

/* Writes a line for each host of a list like "n[01-03,7],big". Returns false if it is no list. */
bool hosts_write(FILE *f, const char *list);

/* What the patterns in a file name stand for. */
struct name_facts {
	const char *job_name, *user, *host;
	const char *step; /* NULL: the batch script */
	unsigned long long id, array_id;
	uint32_t index, node, task;
};

/* Writes @pattern with %j and its kin replaced. */
void file_name_write(FILE *f, const char *pattern, const struct name_facts *facts);

#endif
