/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restores open files and their locks on a new connection, before any call is sent on it. */
#ifndef MOSIX_MFSFUSE_CLIENT_SESSION_REOPEN_FILES_H
#define MOSIX_MFSFUSE_CLIENT_SESSION_REOPEN_FILES_H

#include "mfsfuse/client/transport/peers.h"

/*
 * Makes the server open the files that programs have open here and that it does not know. These are
 * the files opened under a delegation (dispatch/local_opens.h), which ended with the old
 * connection. If the server has lost our session, they are all files, and their locks are taken
 * again. Files that cannot be restored give errors from now on. Returns 0, or a negative errno if
 * the connection is broken.
 */
int reopen_files(struct peer *p, struct stream *s);

#endif
