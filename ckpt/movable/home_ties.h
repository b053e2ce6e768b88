/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds what a job has come to share with other programs at home. The tether holds only the call
 * that begins such sharing, so nothing would bring the job back if it left with it.
 */
#ifndef MOSIX_CKPT_MOVABLE_HOME_TIES_H
#define MOSIX_CKPT_MOVABLE_HOME_TIES_H

#include "ckpt/movable/look.h"

void home_ties_check(struct look *l);

#endif
