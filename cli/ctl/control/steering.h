/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The message that mosixctl drain, expel, bring and leave print when they are interrupted while
 * waiting for jobs to move.
 */
#ifndef MOSIX_CLI_CTL_CONTROL_STEERING_H
#define MOSIX_CLI_CTL_CONTROL_STEERING_H

/*
 * From now on, SIGINT and SIGTERM print "stopped waiting; @what" before they end the program.
 * @undo, if not NULL, is the subcommand that ends the state that @what describes.
 */
void ctl_set_interrupt_message(const char *what, const char *undo);

#endif
