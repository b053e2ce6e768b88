/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers what "mosixctl check" asks of this node. The program mosix-check finds it out, since that
 * takes seconds and waits for the network and the user database.
 */
#ifndef MOSIX_DAEMON_API_CHECK_H
#define MOSIX_DAEMON_API_CHECK_H

struct mosixd;
struct requester;

/* Answers with the JSON text of mosix-check, later. Only for root. */
void check_request(struct mosixd *d, const struct requester *who);

#endif
