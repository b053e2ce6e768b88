/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the requests of common/witness/request.h. */
#ifndef MOSIX_MFSFUSE_SERVER_WITNESS_REQUESTS_H
#define MOSIX_MFSFUSE_SERVER_WITNESS_REQUESTS_H

#include "mfsfuse/server/server.h"

/* Takes a connection to WITNESS_SOCK. */
void witness_accept(int connection);
int op_witness(struct request *rq, struct reply *rp);

#endif
