/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a home that comes back from recovering, resuming or retrying a job which its user has
 * restored at a new home. The two homes share only the files, so the fence is an empty file beside
 * the job's series. A job without a series has it in its working directory.
 *
 * Call these with the rights of the job's user. @tree is home's "/".
 */
#ifndef MOSIX_CKPT_CHECKPOINT_FENCE_H
#define MOSIX_CKPT_CHECKPOINT_FENCE_H

#include "common/err.h"
#include "proto/mosix.pb-c.h"

#define FENCE_IS_UP "its user has restored it on another node, with --new-home"

/* Returns 0, or a negative errno with a message. */
int fence_put_up(int tree, const Mosix__JobSpec *replaced, struct err *e);
bool fence_is_up(int tree, const Mosix__JobSpec *job);

#endif
