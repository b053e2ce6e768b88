/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks a server for delegations, which it may give only while nothing is left of earlier ones. */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_DELEGATING_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_DELEGATING_H

#include "mfsfuse/client/transport/peers.h"

/* Says whether the kernel has the features that delegations need. */
void deleg_allow(bool allowed);
/* Asks the server for delegations, once nothing is left of the previous ones. */
void deleg_ask(struct peer *p);
/* For the peer's thread: asks on a new connection, if the server supports that. */
void deleg_connected(struct peer *p, bool is_supported);
/* Says that the drops of what an earlier process left in the kernel have begun. */
void deleg_begin(void);

#endif
