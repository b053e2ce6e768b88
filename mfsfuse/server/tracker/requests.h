/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the requests of common/witness/request.h. */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_REQUESTS_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_REQUESTS_H

#include "mfsfuse/server/session/request.h"

/* Takes a connection to WITNESS_SOCK. */
void tracker_accept(int connection);
int op_witness(struct request *rq, struct reply *rp);

#endif
