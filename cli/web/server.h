/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The HTTP server of mosixctl web, on libmicrohttpd. Below /TOKEN/ it answers:
 *
 *	GET FILE                   a file of the page or of the manual
 *	POST run/session           who runs the server
 *	POST run/NAME?OPERAND=...  the output of a command (commands.h), as 409 if it has failed
 *
 * Each connection has a thread. The threads share only the struct web_site, which never changes.
 */
#ifndef MOSIX_CLI_WEB_SERVER_H
#define MOSIX_CLI_WEB_SERVER_H

#include <limits.h>

#include "cli/web/access.h"

struct web_site {
	char token[WEB_TOKEN_LENGTH + 1];
	char mosixctl[PATH_MAX];
	char *session; /* JSON */
};

struct MHD_Daemon;

/* Takes @listener. Returns NULL on failure. @site must outlive the server. */
struct MHD_Daemon *web_server_start(int listener, struct web_site *site);
void web_server_stop(struct MHD_Daemon *server);

#endif
