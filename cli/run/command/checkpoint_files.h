/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks the files of mosix-run's options --restore and --checkpoint-every before the job starts,
 * and puts their absolute paths and the checkpoint's head into the options.
 */
#ifndef MOSIX_CLI_RUN_COMMAND_CHECKPOINT_FILES_H
#define MOSIX_CLI_RUN_COMMAND_CHECKPOINT_FILES_H

#include <limits.h>

#include "cli/run/command/options.h"
#include "common/checkpoint/head.h"

struct run_checkpoint {
	char series[PATH_MAX], restore[PATH_MAX]; /* absolute paths */
	struct checkpoint_head head;
	char *argv[2]; /* with --restore: the saved job's name */
};

/*
 * Checks the files and completes @o, which then points into @c. Returns 0, or -errno with a message
 * in @e.
 */
int run_checkpoint_prepare(struct run_checkpoint *c, struct run_opts *o, struct err *e);

#endif
