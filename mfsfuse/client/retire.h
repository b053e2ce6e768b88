/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosix-mfs --retire: ends a client that cannot execute its successor (wire/retire.h). */
#ifndef MOSIX_MFSFUSE_CLIENT_RETIRE_H
#define MOSIX_MFSFUSE_CLIENT_RETIRE_H

#include "mfsfuse/wire/retire.h"

retire_fn client_retire;

#endif
