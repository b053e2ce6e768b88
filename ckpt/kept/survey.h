/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Completes the worker's list (list.h) in mosix-store, while the job is frozen. */
#ifndef MOSIX_CKPT_KEPT_SURVEY_H
#define MOSIX_CKPT_KEPT_SURVEY_H

#include "ckpt/kept/list.h"
#include "proto/mosix.pb-c.h"

/* Returns a descriptor of the job's "/" with its mounts, or a negative errno. */
int kept_open_root(const Kept__List *list);
/*
 * Adds the attributes of each file, and drops the entries that the user cannot reach or that no
 * restore could use. If the job @parks, only programs and volatile files remain. Returns 0, or a
 * negative errno with a message in @e.
 */
int kept_survey(Kept__List *list, int root, const Mosix__JobSpec *spec, bool parks, struct err *e);
/* Opens a regular file of the list for reading. Returns the descriptor or a negative errno. */
int kept_open_file(int root, const Kept__File *f);
bool kept_is_in_same_trees(const Mosix__JobSpec *spec, const Kept__File *f);

#endif
