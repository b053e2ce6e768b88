/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosix-mfsd --retire: ends a server that cannot execute its successor (wire/retire.h). */
#ifndef MOSIX_MFSFUSE_SERVER_UPGRADE_RETIRE_H
#define MOSIX_MFSFUSE_SERVER_UPGRADE_RETIRE_H

#include "mfsfuse/wire/retire.h"

retire_fn server_retire;

#endif
