/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints the help of mosixctl. */
#ifndef MOSIX_CLI_CTL_HELP_H
#define MOSIX_CLI_CTL_HELP_H

#include <stdio.h>

#include "cli/ctl/arguments.h"

void help_print_command(FILE *out, const struct subcommand *sub);
/* @all ends with a row without name and text. */
void help_print_list(FILE *out, const struct subcommand *all);

#endif
