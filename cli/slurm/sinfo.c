/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sinfo: lists the nodes. Those whose fields are equal share a line. */
#include <stdio.h>
#include <sys/param.h>

#include "cli/base/node_list.h"
#include "cli/slurm/command.h"
#include "cli/slurm/fields.h"
#include "common/array.h"
#include "policy/balance/facts.h"

enum { ALL, FORMAT, LONG, NODE, NODES, NOHEADER, PARTITIONS, STATES, SUMMARIZE };

static const struct slurm_option options[] = {
	[ALL] = {"all", 'a', OPTION_FLAG, NULL},
	[FORMAT] = {"format", 'o', OPTION_VALUE, NULL},
	[LONG] = {"long", 'l', OPTION_FLAG, NULL},
	[NODE] = {"Node", 'N', OPTION_FLAG, NULL},
	[NODES] = {"nodes", 'n', OPTION_LIST, NULL},
	[NOHEADER] = {"noheader", 'h', OPTION_FLAG, NULL},
	[PARTITIONS] = {"partition", 'p', OPTION_VALUE, NULL},
	[STATES] = {"states", 't', OPTION_LIST, NULL},
	[SUMMARIZE] = {"summarize", 's', OPTION_FLAG, NULL},
};

enum node_state { IDLE, MIXED, ALLOCATED, DRAINING, DRAINED, DOWN };
static const char *const state_names[][2] = {
	{"idle", "idle"},     {"mix", "mixed"},     {"alloc", "allocated"},
	{"drng", "draining"}, {"drain", "drained"}, {"down", "down"},
};

/* One node, and the sums of its line. */
struct line {
	const Mosix__NodeRow *row;
	enum node_state state;
	const char *key, *names;
	uint32_t nodes[3], cpus[3]; /* allocated, idle and other */
};

/* Returns NULL if the node does not answer. */
static const Mosix__Holdings *ask_holdings(const Mosix__NodeRow *row)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_USAGE);
	Mosix__UsageQuery query = MOSIX__USAGE_QUERY__INIT;
	const Mosix__Reply *m;

	query.has_now = query.now = true;
	q.usage = &query;
	q.node = text_of("%u", row->node);
	return node_can_answer(row) && daemon_ask(&q, &m, NULL) == 0 ? m->holdings : NULL;
}

static struct line describe(const Mosix__NodeRow *row)
{
	const Mosix__Holdings *h = ask_holdings(row);
	const uint32_t cpus = cluster_node_cpus(row);
	struct line l = {.row = row, .names = text_of("%s", cluster_node_name(row->node))};
	uint64_t millicpus = 0;

	for (size_t i = 0; h && i < h->n_users; i++)
		millicpus += h->users[i]->millicpus;
	l.cpus[0] = (uint32_t)MIN((millicpus + 500) / 1000, cpus);
	if (!h || !row->load)
		l.state = DOWN;
	/* A drained node may be switched off, which the jobs of that home would notice too. */
	else if (row->load->flags & NODE_DRAINING)
		l.state = h->n_users || row->load->jobs ? DRAINING : DRAINED;
	else if (h->n_users)
		l.state = l.cpus[0] < cpus ? MIXED : ALLOCATED;
	l.cpus[l.state < DRAINING ? 1 : 2] = cpus - l.cpus[0];
	l.nodes[l.state < DRAINING ? l.state == IDLE : 2] = 1;
	return l;
}

static const char *sums(const uint32_t n[3])
{
	return text_of("%u/%u/%u/%u", n[0], n[1], n[2], n[0] + n[1] + n[2]);
}

static const char *header(char letter, const void *unused)
{
	static const char *const names[] = {
		"PPARTITION", "RPARTITION",      "aAVAIL",         "lTIMELIMIT",
		"DNODES",     "tSTATE",          "TSTATE",         "NNODELIST",
		"nHOSTNAMES", "cCPUS",           "mMEMORY",        "eFREE_MEM",
		"GGRES",      "fAVAIL_FEATURES", "CCPUS(A/I/O/T)", "FNODES(A/I/O/T)"};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (*names[i] == letter)
			return names[i] + 1;
	return NULL;
}

static const char *cell(char letter, const void *line)
{
	const struct line *l = line;
	const Mosix__Load *load = l->row->load;
	const size_t gpus = l->row->info ? l->row->info->n_gpus : 0;

	switch (letter) {
	case 'P':
		return PARTITION "*";
	case 'R':
		return PARTITION;
	case 'a':
		return "up";
	case 'l':
		return "infinite";
	case 'f':
		return "resident";
	case 'D':
		return text_of("%u", l->nodes[0] + l->nodes[1] + l->nodes[2]);
	case 't':
	case 'T':
		return state_names[l->state][letter == 'T'];
	case 'N':
	case 'n':
		return l->names;
	case 'c':
		return text_of("%u", cluster_node_cpus(l->row));
	case 'm':
		return text_of("%u", load ? (uint32_t)(load->memory_total >> 20) : 0);
	case 'e':
		return text_of("%u", load ? (uint32_t)(load->memory_free >> 20) : 0);
	case 'G':
		return gpus ? text_of("gpu:%zu", gpus) : "(null)";
	case 'C':
		return sums(l->cpus);
	case 'F':
		return sums(l->nodes);
	default:
		return NULL;
	}
}

/* Joins the fields of @format that are no sums. */
static const char *make_key(const char *format, const struct line *l)
{
	const char *key = "";

	for (const char *p = format; (p = strchr(p, '%'));) {
		p += 1 + strspn(p + 1, ".0123456789");
		if (!strchr("DNCF", *p) && cell(*p, l))
			key = text_of("%s %s", key, cell(*p, l));
	}
	return key;
}

static bool has_state(const char *list, enum node_state state)
{
	list = text_of(",%s,", list);
	return (state == DRAINING && strcasestr(list, ",drain,")) ||
	       strcasestr(list, text_of(",%s,", state_names[state][0])) ||
	       strcasestr(list, text_of(",%s,", state_names[state][1]));
}

static const char *choose_format(char *const *v)
{
	if (v[FORMAT])
		return v[FORMAT];
	if (v[LONG])
		return "%12N %.6D %9P %.11T %.4c %.8m %G";
	if (v[NODE])
		return "%12N %.6D %.9P %6t";
	return v[SUMMARIZE] ? "%9P %.5a %.10l %.16F %N" : "%9P %.5a %.10l %.6D %.6t %N";
}

int sinfo_main(int argc, char **argv)
{
	char *v[ARRAY_SIZE(options)] = {0};
	size_t count = 0, wanted_count;
	const Mosix__Reply *all;
	const uint32_t *wanted;
	const char *format;
	struct line *lines;

	options_read_all(options, ARRAY_SIZE(options), argc, argv, v);
	format = choose_format(v);
	all = cluster_nodes();
	wanted = cluster_find_nodes(v[NODES] ? v[NODES] : "", &wanted_count);
	lines = keep(calloc(all->n_nodes + 1, sizeof(*lines)));
	for (size_t i = 0; i < all->n_nodes; i++) {
		struct line l, *same = lines;

		if (wanted_count && !array_has_id(wanted, wanted_count, all->nodes[i]->node))
			continue;
		l = describe(all->nodes[i]);
		if (v[STATES] && !has_state(v[STATES], l.state))
			continue;
		l.key = v[NODE] ? l.names : make_key(format, &l);
		while (same < lines + count && strcmp(same->key, l.key) != 0)
			same++;
		if (same == lines + count) {
			lines[count++] = l;
			continue;
		}
		same->names = text_of("%s,%s", same->names, l.names);
		for (size_t k = 0; k < ARRAY_SIZE(l.cpus); k++) {
			same->nodes[k] += l.nodes[k];
			same->cpus[k] += l.cpus[k];
		}
	}
	if (!v[NOHEADER])
		format_print(format, header, NULL);
	for (size_t i = 0; i < count; i++)
		format_print(format, cell, &lines[i]);
	return EXIT_SUCCESS;
}
