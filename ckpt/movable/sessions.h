/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognises the sessions and process groups that criu cannot rebuild. */
#ifndef MOSIX_CKPT_MOVABLE_SESSIONS_H
#define MOSIX_CKPT_MOVABLE_SESSIONS_H

#include "ckpt/movable/look.h"

/* Returns 0 or a negative errno. */
int sessions_check(struct look *l);

#endif
