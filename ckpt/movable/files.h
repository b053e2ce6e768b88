/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognises the files and kernel objects that criu cannot save or restore. */
#ifndef MOSIX_CKPT_MOVABLE_FILES_H
#define MOSIX_CKPT_MOVABLE_FILES_H

#include "ckpt/movable/look.h"

/* Checks the links, descriptors and mappings of @p. Returns 0 or a negative errno. */
int files_check(struct look *l, struct job_process *p);
/* Checks what the job has done to its lent files, which become pipes. */
void files_check_lent(struct look *l);

#endif
