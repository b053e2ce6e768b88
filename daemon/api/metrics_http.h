/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A minimal HTTP server for Prometheus, run in mosixd's loop: GET /metrics, one request per
 * connection. It treats every client as hostile, and limits the number of connections, the size of
 * a request and the time that a connection stays open.
 */
#ifndef MOSIX_DAEMON_API_METRICS_HTTP_H
#define MOSIX_DAEMON_API_METRICS_HTTP_H

#include <ev.h>
#include <netinet/in.h>

#include "common/err.h"
#include "daemon/api/metrics_write.h"

struct metrics_http;

/*
 * Starts listening on @at. @text returns the body in the format that the client chose, or NULL when
 * out of memory; the server frees it.
 */
int metrics_http_new(struct metrics_http **ret, struct ev_loop *loop, const struct sockaddr_in *at,
		     char *(*text)(void *arg, enum metrics_format format), void *arg,
		     struct err *e);
struct metrics_http *metrics_http_free(struct metrics_http *h); /* accepts and returns NULL */
/* Returns the listening address. If port 0 was requested, it has the port that the kernel chose. */
const struct sockaddr_in *metrics_http_address(const struct metrics_http *h);

/* Returns the HTTP status for the bytes received so far, or 0 if the request is incomplete. */
int metrics_http_status(const char *request, size_t len);

#endif
