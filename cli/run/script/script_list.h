/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the files that make up the command of a waiting job, so that its user can be warned if they
 * change (job/init/script_digest.h). These are the programs that it names, except the system's
 * binaries, and the first text file, which is the script of whatever interpreter comes before it.
 * After "-c" the words of the first simple command count, and the programs of the others. A "cd"
 * among them is followed.
 */
#ifndef MOSIX_CLI_RUN_SCRIPT_SCRIPT_LIST_H
#define MOSIX_CLI_RUN_SCRIPT_SCRIPT_LIST_H

#include <limits.h>

#include "job/init/script_digest.h"
#include "proto/mosix.pb-c.h"

struct script_list {
	Mosix__Script *list[SCRIPTS_MAX], scripts[SCRIPTS_MAX];
	char paths[SCRIPTS_MAX][PATH_MAX];
	size_t count;
};

/*
 * Fills the zeroed @l. A second call for the same command gives the first result, so the request
 * that a deputy repeats at its turn still describes the submission.
 */
void script_list_fill(struct script_list *l, char *const *argv);
/* True if @path is a readable regular file that begins with text. */
bool script_is_text(const char *path);

#endif
