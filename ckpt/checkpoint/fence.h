/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a home that comes back from recovering a job which its user has restored at a new home.
 * The two homes share only the files, so the fence is an empty file beside the job's series.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_FENCE_H
#define MOSIX_CKPT_CHECKPOINT_FENCE_H

#include "ckpt/checkpoint/store.h"

/*
 * Call it before a restore changes anything. Puts up the fence if the job replaces the job @saved,
 * and fails if the job itself has been replaced. Returns 0, or a negative errno with s->err set.
 */
int fence_pass(struct store *s, const Mosix__JobSpec *saved);

#endif
