/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Averages the weights of nice values; see weight.h. */
#include "policy/balance/weight.h"

#include <sys/param.h>

#define SCALE 1000u

void weight_add(struct weight_mean *m, uint64_t usec, int32_t nice)
{
	uint64_t weight = (uint64_t)WEIGHT_FULL * SCALE;

	/* As in the kernel, each step takes a fifth away. */
	for (int32_t step = 0; step < MIN(nice, NICE_IDLE); step++)
		weight = weight * 4 / 5;
	m->usec += usec;
	m->weighted += usec * weight;
}

uint32_t weight_of(const struct weight_mean *m)
{
	if (!m->usec)
		return WEIGHT_FULL;
	return (uint32_t)((m->weighted / m->usec + SCALE / 2) / SCALE);
}
