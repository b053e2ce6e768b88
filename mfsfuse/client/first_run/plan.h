/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Turns a profile into waves of ordinary requests. A wave has the lookups in the directories that
 * the last one has found, and the next step for each other inode. The results go into the caches
 * of mosix-mfs; the kernel gets them when it asks.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_FIRST_RUN_PLAN_H
#define MOSIX_MFSFUSE_CLIENT_FIRST_RUN_PLAN_H

#include "mfsfuse/client/client.h"

#define WAVE_CALLS_MAX 192u

struct wave {
	struct call *calls[WAVE_CALLS_MAX];
	unsigned int count;
};

struct plan;

/* @home is a sealed peer. Returns NULL if the profile is empty, or memory is short. */
struct plan *plan_new(struct peer *home, struct unpacker profile);
/* Frees a plan whose calls have ended. Its inodes stay for a while (pieces.h). */
void plan_free(struct plan *p);
/* Makes the next calls, without a user; none at the end. Those of the last wave must have ended. */
void plan_next_wave(struct plan *p, struct wave *ret);
/* Takes the result of such a call. */
void plan_take(struct plan *p, struct call *c, struct result *r);

#endif
