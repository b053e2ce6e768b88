/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses the options of mosixctl's subcommands. */
#ifndef MOSIX_CLI_CTL_ARGUMENTS_H
#define MOSIX_CLI_CTL_ARGUMENTS_H

#include <stdio.h>

#include "cli/ctl/core/ctl.h"

/*
 * Parses the options of @sub into @ctl, and appends other arguments to ctl->argv. Returns 0 or
 * CTL_USAGE.
 */
int ctl_parse_options(struct ctl *ctl, const struct subcommand *sub, int argc, char **argv);
/* Prints the options of @sub, or the options that most commands share if @sub is NULL. */
void ctl_print_options(FILE *out, const struct subcommand *sub);
/* True if the command line asks for JSON, even if it is otherwise invalid. @sub may be NULL. */
bool ctl_asks_for_json(const struct subcommand *sub, int argc, char **argv);

#endif
