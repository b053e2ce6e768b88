/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * "mosixd --reload": asks the running daemon to reload its configuration, and learns whether it
 * did. The service manager runs it (ExecReload), as a signal has no answer.
 */
#ifndef MOSIX_DAEMON_RELOAD_COMMAND_H
#define MOSIX_DAEMON_RELOAD_COMMAND_H

#include "common/err.h"

struct mosixd;

/* In the daemon: a socket of root's, /run/mosix/reload.sock. */
int reload_new(struct mosixd *d, struct err *e);
void reload_free(struct mosixd *d);

/* In another process: waits until the daemon has reloaded. Negative with its sentence if it
 * refused. */
int reload_ask(struct err *e);

#endif
