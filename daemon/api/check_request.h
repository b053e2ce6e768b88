/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers "mosixctl check" for this node. The checks run in a separate program, mosix-check,
 * because they take seconds and block on the network and the user database.
 */
#ifndef MOSIX_DAEMON_API_CHECK_REQUEST_H
#define MOSIX_DAEMON_API_CHECK_REQUEST_H

struct mosixd;
struct requester;

/* Starts mosix-check and replies later with its JSON output. Refuses anyone but root. */
void check_request(struct mosixd *d, const struct requester *who);

#endif
