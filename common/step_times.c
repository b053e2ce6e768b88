/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Appends to a list of timed steps; see step_times.h. */
#include "common/step_times.h"

#include <stdio.h>

#include "common/clock.h"

void steps_add_at(struct steps *s, const char *name, int64_t usec)
{
	if (s->count == STEPS_MAX)
		return;
	snprintf(s->list[s->count].name, STEP_NAME_MAX, "%s", name);
	s->list[s->count++].usec = usec;
}

void steps_add(struct steps *s, const char *name)
{
	steps_add_at(s, name, clock_usec());
}
