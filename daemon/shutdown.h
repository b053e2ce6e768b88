/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Clears the node before the machine goes down. Guests move away or are parked at their homes, and
 * the node's own detached jobs are parked until it is back. Whatever remains gets SIGTERM and then
 * SIGKILL, and counts as lost. The service manager runs "mosixd --shut-down", which waits for that.
 */
#ifndef MOSIX_DAEMON_SHUTDOWN_H
#define MOSIX_DAEMON_SHUTDOWN_H

#include "common/err.h"

struct mosixd;

/* Makes the daemon listen on /run/mosix/shutdown.sock, which only root can use. */
int shutdown_listen(struct mosixd *d, struct err *e);
/* Asks the daemon from another process, and prints its progress. Returns 0 or a negative errno. */
int shutdown_request(struct err *e);

#endif
