/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the features of a FUSE connection. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_INIT_H
#define MOSIX_MFSFUSE_CLIENT_OPS_INIT_H

#include "mfsfuse/client/base/mounts.h"

void client_init(void *data, struct fuse_conn_info *conn);

#endif
