/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The part of the hand-over checker for starts. Home sends a job to one of two nodes, and sends it
 * again if reconcile_start() says that it was lost. The search tries all orders of cut links,
 * killed daemons and reboots, and verifies that:
 * - the job never runs twice;
 * - home says that it has not run only if that is true;
 * - home gives it up as lost only after a reboot of its node, and every start ends.
 */
#ifndef MOSIX_TEST_SIM_STARTS_H
#define MOSIX_TEST_SIM_STARTS_H

/* Also checks that the search finds each of some wrong rules. Prints TAP; returns 0 or 1. */
int starts_check(void);

#endif
