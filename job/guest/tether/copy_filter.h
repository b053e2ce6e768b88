/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the filter that a copy's processes get (filter.h), and tells mosix-mfs what it holds. */
#ifndef MOSIX_JOB_GUEST_TETHER_COPY_FILTER_H
#define MOSIX_JOB_GUEST_TETHER_COPY_FILTER_H

#include "job/guest/tether/filter.h"

/* It starts zeroed, and its fields are private. */
struct copy_filter {
	struct sock_filter program[TETHER_LENGTH_MAX], untrapped_program[TETHER_LENGTH_MAX];
	struct sock_fprog whole;
	struct sock_fprog untrapped; /* the same without the traps; empty if it has none */
};

/* Sets the view of @copy. Returns its filter, which lasts as long as @f, or NULL for none. */
const struct sock_fprog *copy_filter_make(struct copy_filter *f, struct job_copy *copy);
bool copy_filter_has_traps(const struct copy_filter *f);
/* True if only a trap (job/carried/traps.h) can have held @call. */
bool copy_filter_is_trapped(const struct copy_filter *f, const struct seccomp_data *call);

#endif
