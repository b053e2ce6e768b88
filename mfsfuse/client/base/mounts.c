/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has the defaults of mounts.h. */
#include "mfsfuse/client/base/mounts.h"

#include "mfsfuse/wire/sockets.h"

#define TIMEOUT_MS 10000u

struct client client = {.timeout_ms = TIMEOUT_MS, .server_sock = MFS_SERVER_SOCK};
