/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks a server that is back about the denials that were made without it (inodes/denied_names.h).
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SESSION_DENIAL_CHECKS_H
#define MOSIX_MFSFUSE_CLIENT_SESSION_DENIAL_CHECKS_H

#include "mfsfuse/client/transport/peers.h"

/* Sends the deferred permission checks once the peer is connected again. */
void denied_recheck(struct peer *p);

#endif
