/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves one call of mosix-rsh, in a process of its own. */
#ifndef MOSIX_CLI_RSH_SESSION_H
#define MOSIX_CLI_RSH_SESSION_H

#include "common/net/channel.h"

/*
 * Runs the command that the client of @c asks for. The call is over when the shell has ended and
 * all its output has, as with ssh; daemons that it has left run on. If the client dies earlier, all
 * processes of the command are killed.
 */
void session_serve(struct chan *c);

#endif
