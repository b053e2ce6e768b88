/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers which former copies of a job still have which of its connections.
 *
 * When a server closes a connection, the kernel goes on sending the rest of its data. No process
 * holds that socket, so criu cannot move it. The relay therefore keeps the network namespace of a
 * copy that has moved or ended until these connections are done, and the job's current node passes
 * their packets on to it.
 */
#ifndef MOSIX_RELAY_CLOSING_FLOWS_H
#define MOSIX_RELAY_CLOSING_FLOWS_H

#include <stddef.h>
#include <stdint.h>
#include <uthash.h>

#include "common/net/flow.h"

#define CLOSING_FLOWS_MAX 65536
/* A connection counts as done after this silence. TCP probes at least every two minutes. */
#define CLOSING_SECONDS 150

/* As in a frame: the numbers are in little-endian order. */
struct closing_record {
	struct flow flow; /* as the job sees it */
	uint32_t node, gen;
};

struct closing_flow {
	struct flow flow;
	uint32_t node, gen; /* the copy that has it */
	double seen;        /* time of its last packet */
	UT_hash_handle hh;
};

/* The table is a pointer, which is NULL while it is empty. Adding fails silently when it is full.
 */
void closing_add(struct closing_flow **table, const struct flow *f, uint32_t node, uint32_t gen,
		 double now);
struct closing_flow *closing_find(struct closing_flow *table, const struct flow *f);
void closing_remove(struct closing_flow **table, struct closing_flow *c);
/* Removes the flows whose last packet came before @time. */
void closing_expire(struct closing_flow **table, double time);

/* Writes HASH_COUNT(@table) records. */
void closing_pack(const struct closing_flow *table, uint8_t *to);
/* Adds the records in @data. */
void closing_unpack(struct closing_flow **table, const uint8_t *data, size_t len, double now);

#endif
