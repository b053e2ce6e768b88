/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When the steps of something were done, to see where its time goes. */
#ifndef MOSIX_COMMON_STEP_TIMES_H
#define MOSIX_COMMON_STEP_TIMES_H

#include <stdint.h>

#define STEPS_MAX 24u
#define STEP_NAME_MAX 32u

struct steps {
	struct step {
		char name[STEP_NAME_MAX];
		int64_t usec; /* of clock_usec() */
	} list[STEPS_MAX];
	unsigned int count;
};

/* "sent": this has just been done. */
void steps_add(struct steps *s, const char *name);
void steps_add_at(struct steps *s, const char *name, int64_t usec);

#endif
