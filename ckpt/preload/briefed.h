/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The preloaded library's side of the briefing (briefing_file.h). */
#ifndef MOSIX_CKPT_PRELOAD_BRIEFED_H
#define MOSIX_CKPT_PRELOAD_BRIEFED_H

#include "ckpt/preload/briefing_file.h"

/* Returns the briefing, or NULL in a program for which it is not meant. */
struct briefing_file *briefed_file(void);
void briefed_report(enum briefing_report report);
/* Returns the lent file that our descriptor @fd has open, or NULL. */
const struct lent_file *briefed_lent_file(int fd);

#endif
