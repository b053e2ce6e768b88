/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of the steering commands that kill and leave use too. */
#ifndef MOSIX_CLI_CTL_CONTROL_STEERING_H
#define MOSIX_CLI_CTL_CONTROL_STEERING_H

#include "cli/ctl/core/ctl.h"

/* Applies @q to each job that the subcommand @name is about, even if that fails for some. */
int ctl_control_jobs(struct ctl *ctl, Mosix__Request q, const char *name);
/*
 * From now on, SIGINT and SIGTERM print "stopped waiting; @what" before they end the program.
 * @undo, if not NULL, is the subcommand that ends the state that @what describes.
 */
void ctl_set_interrupt_message(const char *what, const char *undo);

#endif
