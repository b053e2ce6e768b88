/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shared by the policies that mosix-sim compares with ours (assign_once.c, classic_mosix.c): the
 * list of nodes to choose from. Each entry includes the jobs that the choosing node has sent there
 * since that node last reported its load.
 */
#ifndef MOSIX_SIM_POLICIES_CHOOSER_H
#define MOSIX_SIM_POLICIES_CHOOSER_H

#include "sim/run.h"

struct choice {
	uint32_t node; /* index */
	double jobs;   /* jobs that run there or soon will */
	double cpus, speed;
	double memory, free; /* MiB */
};

int chooser_init(struct sim *s);
void chooser_done(struct sim *s);
/*
 * Returns all nodes that @node knows, valid until the next call. @node itself comes first, with its
 * current numbers, so *ret_count is at least 1.
 */
struct choice *chooser_list(struct sim *s, uint32_t node, uint32_t *ret_count);
/* Records that @node has sent a job to @to. */
void chooser_sent(struct sim *s, uint32_t node, uint32_t to, double memory);
/* Returns a counter of @node that the policy may use freely. */
uint32_t *chooser_counter(struct sim *s, uint32_t node);

/* Returns the size of a new job in MiB if it has a hint, else 0. */
double known_memory(const struct sim *s, uint32_t job);
/* Returns the load index of @c with @more jobs added. */
double choice_load(const struct choice *c, double more);

#endif
