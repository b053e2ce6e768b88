/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognises the resources that lie in the state of a process or of its threads. */
#ifndef MOSIX_CKPT_MOVABLE_PROCESSES_H
#define MOSIX_CKPT_MOVABLE_PROCESSES_H

#include "ckpt/movable/look.h"

/* Reads the facts about the job's init into @l. Returns 0 or a negative errno. */
int processes_read_init(struct look *l);
/*
 * Checks one process. Returns 0; 1 if what it holds does not matter; or a negative errno: -ESRCH
 * if it has exited.
 */
int processes_check(struct look *l, struct job_process *p);
/* These check all processes, after what they hold. */
void processes_check_moment(struct look *l);
void processes_check_image_size(struct look *l);

#endif
