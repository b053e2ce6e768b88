/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Orders the rows of mosixctl ps, top and mon so that each family stands together. */
#ifndef MOSIX_CLI_CTL_ROWS_JOB_TREE_H
#define MOSIX_CLI_CTL_ROWS_JOB_TREE_H

#include <stddef.h>

#include "proto/mosix.pb-c.h"

/*
 * Gathers each family, root first, at the place of its first row, so that an idle root does not
 * pull busy children to the end of a sorted list. Without memory, the order stays as it is.
 */
void job_tree_arrange(Mosix__JobRow **rows, size_t count);

#endif
