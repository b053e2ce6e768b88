/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks the CPU features that a job may rely on. Programs choose their instructions when they
 * start, from the CPU of the node where they start. A job therefore carries the union of the
 * features of all nodes where it has run, and moves only to nodes that have them all. The
 * size of its XSAVE area is that of the first node that reports one.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/home/jobs.h"

/* Copies the union of two sorted lists to @ret, which must have room for both. */
static int merge_flags(char **a, size_t na, char **b, size_t nb, struct cpu *ret)
{
	while (na || nb) {
		int c = !na ? 1 : !nb ? -1 : strcmp(*a, *b);
		char *copy = strdup(c <= 0 ? *a : *b);

		if (!copy)
			return -ENOMEM;
		ret->flags[ret->flag_count++] = copy;
		if (c <= 0) {
			a++;
			na--;
		}
		if (c >= 0) {
			b++;
			nb--;
		}
	}
	return 0;
}

int job_note_cpu(struct job *j, const Mosix__NodeInfo *info)
{
	struct cpu sum = {0};
	int r;

	if (!info)
		return 0;
	if (info->n_cpu_flags > CPU_FLAGS_MAX)
		return -EPROTO;
	sum.xfeatures = j->cpu_features.xfeatures | info->xfeatures;
	sum.xsave_size = j->cpu_features.xsave_size ? j->cpu_features.xsave_size : info->xsave_size;
	sum.flags = calloc(j->cpu_features.flag_count + info->n_cpu_flags + 1, sizeof(*sum.flags));
	if (!sum.flags)
		return -ENOMEM;
	r = merge_flags(j->cpu_features.flags, j->cpu_features.flag_count, info->cpu_flags,
			info->n_cpu_flags, &sum);
	if (r < 0) {
		cpu_done(&sum);
		return r;
	}
	cpu_done(&j->cpu_features);
	j->cpu_features = sum;
	return 0;
}
