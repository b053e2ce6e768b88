/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides who may use mosixctl web. Every user of the machine can connect to its port, and every
 * web site can make a browser do so. So each path begins with a secret token. A cookie would not
 * do, because browsers send it to all ports of a host, and thus to other users' servers.
 */
#ifndef MOSIX_CLI_WEB_ACCESS_H
#define MOSIX_CLI_WEB_ACCESS_H

#define WEB_TOKEN_LENGTH 32

/* The decoded path of a request, and its headers; NULL where it lacks one. */
struct web_request {
	const char *path;
	const char *host, *origin;
	const char *fetch_site, *fetch_dest; /* Sec-Fetch-Site, Sec-Fetch-Dest */
};

/*
 * Returns NULL if @q may pass, or else a sentence for the user. On success, *@ret_rest is the path
 * after the token: either empty, or beginning with a slash.
 */
const char *web_refusal(const struct web_request *q, const char *token, const char **ret_rest);

#endif
