/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names the image of a parked job (doc/scheduling.md). Images lie in PARKED_DIR on the job's home:
 *
 *	HOME.SEQ.SAVED.NEXT         copy SAVED has written it, and only copy NEXT may run it
 *	HOME.SEQ.SAVED.NEXT.part-…  it is still being written
 *	HOME.SEQ.SAVED.NEXT.taken   copy NEXT may have run
 *
 * A copy takes its image by a rename, and home takes it back by a rename to a higher NEXT. Only one
 * of them can succeed, so no image runs twice.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_PARKED_IMAGE_H
#define MOSIX_CKPT_CHECKPOINT_PARKED_IMAGE_H

#include <stdio.h>

#include "common/config/settings.h"
#include "common/job_id.h"

#define PARKED_DIR CONF_STATE "/parked"
#define PARKED_TAKEN ".taken"
/* See holder.h. The other two follow PARKED_HOLDER. */
#define PARKED_HOLDER ".holder"
#define PARKED_QUESTION "-question"
#define PARKED_ANSWER "-answer"

struct parked_image {
	uint64_t job;
	uint32_t saved_gen, next_gen;
};

struct parked_path {
	char s[sizeof(PARKED_DIR) + 96];
};

static inline struct parked_path parked_path(struct parked_image image, const char *suffix)
{
	struct parked_path path;

	snprintf(path.s, sizeof(path.s), PARKED_DIR "/%s.%u.%u%s", jobid_str(image.job).s,
		 image.saved_gen, image.next_gen, suffix);
	return path;
}

#endif
