/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The words with which commands end that wait for a node, when ^C interrupts them. */
#ifndef MOSIX_CLI_CTL_STEERING_H
#define MOSIX_CLI_CTL_STEERING_H

/* From now on ^C says that the waiting is over but @what, and which command ends that: @undo, or
 * none if it is NULL. */
void ctl_say_goodbye(const char *what, const char *undo);

#endif
