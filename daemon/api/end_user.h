/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves mosixctl end-user at one home. */
#ifndef MOSIX_DAEMON_API_END_USER_H
#define MOSIX_DAEMON_API_END_USER_H

#include "daemon/cluster/requester.h"

/* Kills all that a user has at this home, and answers how many jobs are not over yet. */
void end_user_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m);

#endif
