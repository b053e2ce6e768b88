/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Formats the state of nodes and the columns of the node table; see node_fields.h. */
#include "cli/ctl/rows/node_fields.h"

#include <string.h>

#include "cli/base/human.h"
#include "cli/base/node_list.h"
#include "cli/base/table.h"
#include "common/array.h"
#include "policy/balance/facts.h"

static const Mosix__NodeInfo no_info = MOSIX__NODE_INFO__INIT;
static const Mosix__Load no_load = MOSIX__LOAD__INIT;

const Mosix__NodeInfo *node_info_of(const Mosix__NodeRow *row)
{
	return row->info ? row->info : &no_info;
}

const Mosix__Load *node_load_of(const Mosix__NodeRow *row)
{
	return row->load ? row->load : &no_load;
}

const char *node_version_of(const Mosix__NodeRow *row)
{
	return row->version && *row->version ? row->version : NULL;
}

bool node_is_present(const Mosix__NodeRow *row)
{
	if (!row->state || !*row->state)
		return row->up;
	return !strcmp(row->state, "alive") || !strcmp(row->state, "suspect");
}

const char *node_state_text(const Mosix__NodeRow *row)
{
	if (!row->state || !*row->state)
		return row->up ? "alive" : "dead";
	if (!row->up && !strcmp(row->state, "alive"))
		return "unlinked";
	return row->state;
}

const char *node_flag_name(unsigned int bit)
{
	static const char *const names[] = {"no guests",  "draining",     "no moves", "owner busy",
					    "memory low", "no balancing", "full"};

	return bit < ARRAY_SIZE(names) ? names[bit] : NULL;
}

const char *node_notes(const Mosix__NodeRow *row, char *buf, size_t size)
{
	const char *problem = row->problem ? row->problem : "", *name;
	uint32_t flags = node_load_of(row)->flags;
	size_t n = 0;

	buf[0] = '\0';
	/* Omit "no guests" if "draining" or "full" is shown: both imply it and say more. */
	if (flags & (NODE_DRAINING | NODE_FULL))
		flags &= ~(uint32_t)NODE_NO_GUESTS;
	for (unsigned int bit = 0; (name = node_flag_name(bit)); bit++)
		if (flags & 1u << bit && n < size)
			n += (size_t)snprintf(buf + n, size - n, "%s%s", n ? ", " : "", name);
	if (*problem && n < size)
		snprintf(buf + n, size - n, "%s%s", n ? "; " : "", problem);
	return buf;
}

uint32_t node_cpus(const Mosix__NodeRow *row)
{
	const Mosix__Load *load = node_load_of(row);

	return load->cpus ? load->cpus : 1000 * node_info_of(row)->cpus;
}

uint64_t node_memory(const Mosix__NodeRow *row)
{
	const Mosix__Load *load = node_load_of(row);

	return load->memory_total ? load->memory_total : node_info_of(row)->memory;
}

static void add_hundredths(struct table *t, bool known, uint32_t v, uint32_t one)
{
	if (!known)
		table_add(t, "-");
	else if (v % one)
		table_add(t, "%.2f", v / (double)one);
	else
		table_add(t, "%u", v / one);
}

static void add_bytes(struct table *t, uint64_t bytes)
{
	table_add(t, "%s", bytes ? human_bytes(bytes).s : "-");
}

const char *node_short_state(const Mosix__NodeRow *row)
{
	uint32_t flags = node_load_of(row)->flags;
	const char *state = node_state_text(row);

	if (!flags || strcmp(state, "alive") != 0)
		return state;
	if (flags & NODE_DRAINING)
		return "draining";
	for (unsigned int bit = 0; node_flag_name(bit); bit++)
		if (flags & 1u << bit)
			return node_flag_name(bit);
	return state;
}

static void add_load(struct table *t, const Mosix__NodeRow *row)
{
	const Mosix__Load *load = node_load_of(row);

	if (row->load)
		table_add(t, "%u.%02u", load->load / 100, load->load % 100);
	else
		table_add(t, "-");
	add_hundredths(t, load->speed, load->speed, 10000);
	add_hundredths(t, node_cpus(row), node_cpus(row), 1000);
	add_bytes(t, node_memory(row));
	table_add(t, "%s", row->load ? human_bytes(load->memory_free).s : "-");
}

static void add_count(struct table *t, const Mosix__NodeRow *row, uint32_t count)
{
	if (row->load)
		table_add(t, "%u", count);
	else
		table_add(t, "-");
}

static void add_node(struct table *t, const Mosix__NodeRow *row)
{
	table_add(t, "%u", row->node);
	table_add(t, "%s%s", row->name ? row->name : "", row->self ? "*" : "");
	table_add(t, "%s", row->address ? row->address : "");
	table_add(t, "%s", node_state_text(row));
	add_load(t, row);
	add_count(t, row, node_load_of(row)->jobs);
	add_count(t, row, node_load_of(row)->guests);
	if (row->has_age_ms)
		table_add(t, "%u.%u s", row->age_ms / 1000, row->age_ms % 1000 / 100);
	else
		table_add(t, "-");
}

/* Without a column for it, a version that differs from @own is a note. */
static void add_notes(struct table *t, const Mosix__NodeRow *row, bool has_column, const char *own)
{
	const char *version = node_version_of(row);
	char notes[256];

	node_notes(row, notes, sizeof(notes));
	if (has_column)
		table_add(t, "%s", version ? version : "-");
	if (!has_column && version && own && strcmp(version, own) != 0)
		table_add(t, "%s%sversion %s", notes, *notes ? "; " : "", version);
	else
		table_add(t, "%s", notes);
}

static bool has_mixed_versions(const Mosix__Reply *nodes)
{
	const char *seen = NULL;

	for (size_t i = 0; i < nodes->n_nodes; i++) {
		const char *version = node_version_of(nodes->nodes[i]);

		if (version && seen && strcmp(version, seen) != 0)
			return true;
		seen = version ? version : seen;
	}
	return false;
}

const char *const *node_spare_columns(const Mosix__Reply *nodes)
{
	static const char *const spare[] = {"VERSION", "ADDRESS", "JOBS", "SPEED",  "AGE",
					    "MEMORY",  "CPUS",    "FREE", "GUESTS", NULL};

	return has_mixed_versions(nodes) ? spare + 1 : spare;
}

static bool has_gpus(const Mosix__NodeRow *row)
{
	return node_info_of(row)->n_gpus || node_load_of(row)->flags & NODE_HAS_GPUS;
}

/* Only a link tells how many there are, and how many are free. */
static void add_gpus(struct table *t, const Mosix__NodeRow *row)
{
	const size_t count = node_info_of(row)->n_gpus;

	if (!count)
		table_add(t, "%s", has_gpus(row) ? "some" : "-");
	else if (node_load_of(row)->has_gpus_free)
		table_add(t, "%u/%zu free", node_load_of(row)->gpus_free, count);
	else
		table_add(t, "%zu", count);
}

struct table *node_table(const Mosix__Reply *nodes, bool is_long)
{
#define FIGURES                                                                              \
	">NODE", "NAME", "ADDRESS", "STATE", ">LOAD", ">SPEED", ">CPUS", ">MEMORY", ">FREE", \
		">JOBS", ">GUESTS", ">AGE"
	static const char *const with[] = {FIGURES, "VERSION", "\nNOTES", NULL};
	static const char *const without[] = {FIGURES, "\nNOTES", NULL};
	static const char *const with_gpus[] = {FIGURES, ">GPUS", "VERSION", "\nNOTES", NULL};
	const char *const *columns = is_long ? with : without;
	const Mosix__NodeRow *self = node_find_self(nodes);
	const char *own = self ? node_version_of(self) : NULL;
	struct table *t;

	for (size_t i = 0; is_long && i < nodes->n_nodes; i++)
		if (has_gpus(nodes->nodes[i]))
			columns = with_gpus;
	t = table_new(columns);
	for (size_t i = 0; t && i < nodes->n_nodes; i++) {
		add_node(t, nodes->nodes[i]);
		if (columns == with_gpus)
			add_gpus(t, nodes->nodes[i]);
		add_notes(t, nodes->nodes[i], is_long, own);
	}
	return t;
}

void cpu_kinds_find(const Mosix__Reply *nodes, struct cpu_kinds *ret)
{
	*ret = (struct cpu_kinds){0};
	/* mosixd sends the flags of one node of each class. */
	for (size_t i = 0; i < nodes->n_nodes && ret->class_count < CPU_CLASSES_MAX; i++) {
		const struct cpu cpu = cpu_of_node(node_info_of(nodes->nodes[i]));
		unsigned int k = 0;

		if (!cpu.flag_count)
			continue;
		while (k < ret->count && !cpu_is_same_kind(&ret->cpus[k], &cpu))
			k++;
		if (k == ret->count)
			ret->cpus[ret->count++] = cpu;
		ret->classes[ret->class_count].hash = node_load_of(nodes->nodes[i])->cpu_class;
		ret->classes[ret->class_count++].kind = k + 1;
	}
}

unsigned int cpu_kinds_of(const struct cpu_kinds *k, const Mosix__NodeRow *row)
{
	for (unsigned int i = 0; row->load && i < k->class_count; i++)
		if (k->classes[i].hash == row->load->cpu_class)
			return k->classes[i].kind;
	return 0;
}

bool cpu_kinds_lead(const struct cpu_kinds *k, unsigned int from, unsigned int to)
{
	return from && to && from != to &&
	       cpu_is_suitable(&k->cpus[from - 1], &k->cpus[to - 1], "", NULL);
}
