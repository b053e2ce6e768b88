/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl check: finds nodes that cannot exchange jobs. A job moves only to a CPU that has all
 * features of the CPUs on which it has run.
 */
#include <stdlib.h>
#include <string.h>

#include "ckpt/process/cpu_features.h"
#include "cli/ctl/check/judge_priv.h"
#include "common/cleanup.h"

/* A group of nodes with equal CPU features, which can exchange jobs in both directions. */
struct kind {
	struct cpu cpu;
	struct node_names nodes;
};

/* Reads the CPU from a report. The caller frees ret->flags; the strings in it belong to @report. */
static bool read_cpu(const json_t *report, struct cpu *ret)
{
	const json_t *flags = json_object_get(report, "cpu_flags");
	size_t count = json_array_size(flags);

	*ret = (struct cpu){0};
	if (!count || count > CPU_FLAGS_MAX)
		return false;
	ret->flags = calloc(count, sizeof(*ret->flags));
	for (size_t i = 0; ret->flags && i < count; i++) {
		ret->flags[i] = (char *)json_string_value(json_array_get(flags, i));
		if (!ret->flags[i]) {
			free(ret->flags);
			return false;
		}
	}
	ret->flag_count = count;
	ret->xfeatures = (uint64_t)json_integer_value(json_object_get(report, "xfeatures"));
	ret->xsave_size = (uint32_t)json_integer_value(json_object_get(report, "xsave_size"));
	ret->registers = CPU_REGISTERS_ADAPTABLE;
	return ret->flags;
}

static size_t group_by_cpu(const struct checked_node *nodes, size_t count, struct kind *kinds)
{
	size_t n = 0, k;
	struct cpu cpu;

	for (size_t i = 0; i < count; i++) {
		if (!read_cpu(nodes[i].report, &cpu))
			continue;
		for (k = 0; k < n && !cpu_is_same_kind(&kinds[k].cpu, &cpu); k++)
			;
		if (k < n)
			free(cpu.flags);
		else
			kinds[n++].cpu = cpu;
		names_add(&kinds[k].nodes, nodes[i].name);
	}
	return n;
}

static void judge_direction(const struct kind *from, const struct kind *to, struct findings *f)
{
	struct err e;

	if (cpu_is_suitable(&from->cpu, &to->cpu, to->nodes.text, &e))
		return;
	/* Cut off the advice after the colon, which is meant for a single job. */
	e.text[strcspn(e.text, ":")] = '\0';
	finding_add(
		f, "cpus", true,
		format_text("jobs that have run on %s cannot move to %s: %s", from->nodes.text,
			    to->nodes.text, e.text),
		format_text("start jobs on %s (mosix-run -n) if they must be able to move there; "
			    "give virtual machines the same CPU model",
			    to->nodes.text));
}

static void judge_pair(const struct kind *a, const struct kind *b, struct findings *f)
{
	judge_direction(a, b, f);
	judge_direction(b, a, f);
}

void judge_cpus(const struct checked_node *nodes, size_t count, struct findings *f)
{
	_cleanup_free_ struct kind *kinds = calloc(count + 1, sizeof(*kinds));
	size_t n;

	if (!kinds) {
		f->out_of_memory = true;
		return;
	}
	n = group_by_cpu(nodes, count, kinds);
	for (size_t a = 0; a < n; a++)
		for (size_t b = a + 1; b < n; b++)
			judge_pair(&kinds[a], &kinds[b], f);
	for (size_t k = 0; k < n; k++)
		free(kinds[k].cpu.flags);
}
