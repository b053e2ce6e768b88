/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stops the programs at home that could take a record lock while it passes from the server to a
 * job. A child, mosix-rivals, traces them until the server has ended the transfer. They cannot tell
 * that from a busy CPU, because their interrupted calls start again.
 */
#ifndef MOSIX_CKPT_LOCKS_RIVALS_H
#define MOSIX_CKPT_LOCKS_RIVALS_H

#include <sys/types.h>

/*
 * Starts the child, which stops only programs of @uid, and passes over the process @server. Returns
 * the socket for MFS_LOCKS_BORROW, or a negative errno. The child lets go when all copies of that
 * socket are closed.
 */
int rivals_start(uid_t uid, pid_t server);

#endif
