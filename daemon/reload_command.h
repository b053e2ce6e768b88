/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * "mosixd --reload" asks the running daemon to reload its configuration and reports the result. The
 * service manager runs it (ExecReload) because a signal cannot return a result.
 */
#ifndef MOSIX_DAEMON_RELOAD_COMMAND_H
#define MOSIX_DAEMON_RELOAD_COMMAND_H

#include "common/err.h"

struct mosixd;

/* Makes the daemon listen on /run/mosix/reload.sock, which only root can use. */
int reload_new(struct mosixd *d, struct err *e);
void reload_free(struct mosixd *d);

/*
 * Asks the daemon to reload, from another process, and waits for the result. If the daemon refuses,
 * returns a negative errno with the daemon's reason in @e.
 */
int reload_request(struct err *e);

#endif
