/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds what an automatic child has come to share with its family at home. The tether holds only
 * the call that begins such sharing, so nothing would bring the child back if it left with it.
 */
#ifndef MOSIX_CKPT_MOVABLE_HOME_TIES_H
#define MOSIX_CKPT_MOVABLE_HOME_TIES_H

#include "ckpt/movable/look.h"

void home_ties_check(struct look *l);

#endif
