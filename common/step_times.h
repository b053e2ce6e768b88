/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Records when each step of a move finished, to show where the time goes. The worker, the guest and
 * the daemon each keep such a list.
 */
#ifndef MOSIX_COMMON_STEP_TIMES_H
#define MOSIX_COMMON_STEP_TIMES_H

#include <stdint.h>

#define STEPS_MAX 24u
#define STEP_NAME_MAX 32u

struct steps {
	struct step {
		char name[STEP_NAME_MAX];
		int64_t usec; /* from clock_usec() */
	} list[STEPS_MAX];
	unsigned int count;
};

/*
 * Records that the step @name, such as "sent", has just finished. Does nothing if the list is full.
 */
void steps_add(struct steps *s, const char *name);
void steps_add_at(struct steps *s, const char *name, int64_t usec);

#endif
