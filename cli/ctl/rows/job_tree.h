/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a family, an array and its tasks, or a job and its parts together in ps, top and mon. */
#ifndef MOSIX_CLI_CTL_ROWS_JOB_TREE_H
#define MOSIX_CLI_CTL_ROWS_JOB_TREE_H

#include <stddef.h>

#include "proto/mosix.pb-c.h"

/* Returns the job that @row belongs to, or else its own number. */
uint64_t job_tree_root(const Mosix__JobRow *row);
/*
 * Counts the tasks and parts in `children` of their job's row. Unless it @keeps_members, it adds
 * their figures to that row, and removes theirs.
 */
void job_tree_fold(Mosix__Reply *ps, bool keeps_members);
/*
 * Gathers each family, root first, at the place of its first row, so that an idle root does not
 * pull busy children to the end of a sorted list. Without memory, the order stays as it is.
 */
void job_tree_arrange(Mosix__JobRow **rows, size_t count);

#endif
