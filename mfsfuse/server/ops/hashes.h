/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hashes an open file for a client that may have the same bytes on its disk (doc/files.md). */
#ifndef MOSIX_MFSFUSE_SERVER_OPS_HASHES_H
#define MOSIX_MFSFUSE_SERVER_OPS_HASHES_H

#include "mfsfuse/server/base/server.h"

int op_hashes(struct request *rq, struct reply *rp);

#endif
