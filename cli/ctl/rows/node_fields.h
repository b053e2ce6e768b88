/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fields of a node that mosixctl status, nodes, top and mon show. */
#ifndef MOSIX_CLI_CTL_ROWS_NODE_FIELDS_H
#define MOSIX_CLI_CTL_ROWS_NODE_FIELDS_H

#include "ckpt/process/cpu_features.h"
#include "cli/base/table.h"
#include "proto/mosix.pb-c.h"

/* Return the node's information and load, or empty messages if unknown; never NULL. */
const Mosix__NodeInfo *node_info_of(const Mosix__NodeRow *row);
const Mosix__Load *node_load_of(const Mosix__NodeRow *row);
/* Returns the node's version of MOSIX, or NULL if it is not known. */
const char *node_version_of(const Mosix__NodeRow *row);

/* True if the node is alive or suspected, so that its numbers are meaningful. */
bool node_is_present(const Mosix__NodeRow *row);
/*
 * Returns "alive", "suspect", "dead", "left", "unknown", or "unlinked" for a live node to which
 * this node has no link.
 */
const char *node_state_text(const Mosix__NodeRow *row);
/* Formats the node's flags and its problem, like "draining, no moves; PROBLEM". */
const char *node_notes(const Mosix__NodeRow *row, char *buf, size_t size);
/* Returns the name of a bit of enum node_flag, or NULL beyond the last one. */
const char *node_flag_name(unsigned int bit);
/* Returns the CPUs that the node may use, in thousandths. */
uint32_t node_cpus(const Mosix__NodeRow *row);
uint64_t node_memory(const Mosix__NodeRow *row);

/* Returns the node's state or, for a live node with flags, "draining" or else its first flag. */
const char *node_short_state(const Mosix__NodeRow *row);

/*
 * Returns a table of all @nodes, or NULL when out of memory. A long one has their versions, and
 * their GPUs if there are any.
 */
struct table *node_table(const Mosix__Reply *nodes, bool is_long);
/*
 * Returns the columns that table_fit() may drop to give the notes NODE_NOTES_ROOM characters. The
 * versions go first if they are all the same, and otherwise stay.
 */
const char *const *node_spare_columns(const Mosix__Reply *nodes);
#define NODE_NOTES_ROOM 20

/*
 * Nodes between which jobs can move in both directions have one *kind* of CPU. Kinds are numbered
 * from 1, in the order of the nodes. The structure borrows from the reply.
 */
struct cpu_kinds {
	struct cpu cpus[CPU_CLASSES_MAX]; /* of kind 1, 2 … */
	unsigned int count;
	struct {
		uint32_t hash; /* Load.cpu_class */
		unsigned int kind;
	} classes[CPU_CLASSES_MAX];
	unsigned int class_count;
};

void cpu_kinds_find(const Mosix__Reply *nodes, struct cpu_kinds *ret);
/* Returns the node's kind, or 0 if that is not known. */
unsigned int cpu_kinds_of(const struct cpu_kinds *k, const Mosix__NodeRow *row);
/* True if jobs can move from the kind @from to the other kind @to. */
bool cpu_kinds_lead(const struct cpu_kinds *k, unsigned int from, unsigned int to);

#endif
