/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells whether, and where, a job with locked files (ckpt/movable/numbered_files.h) can be
 * restored. */
#ifndef MOSIX_CKPT_VERIFY_LOCKED_FILES_H
#define MOSIX_CKPT_VERIFY_LOCKED_FILES_H

#include "ckpt/kept/list.h"
#include "ckpt/verify/named_files.h"

/*
 * Call it at home, with the user's rights. A checkpoint before release 0.5.0 names none. With
 * @may_renumber no finding is an obstacle. With @keeps_numbers, the devices of home's files stay.
 */
void locked_files_report(const struct named_files *job, const Kept__List *kept, bool may_renumber,
			 bool keeps_numbers);

#endif
