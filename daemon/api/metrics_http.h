/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A minimal HTTP server for Prometheus, run in mosix-metrics: GET /metrics, one request per
 * connection. It treats every client as hostile, and limits the number of connections, the size of
 * a request and the time that a connection stays open.
 */
#ifndef MOSIX_DAEMON_API_METRICS_HTTP_H
#define MOSIX_DAEMON_API_METRICS_HTTP_H

#include <ev.h>

#include "daemon/api/metrics_write.h"

struct metrics_http;

/*
 * Serves the non-blocking socket @listener, and takes it. @text returns the body in the format that
 * the client chose, or NULL; the server frees it. Returns NULL if memory is short.
 */
struct metrics_http *metrics_http_new(struct ev_loop *loop, int listener,
				      char *(*text)(void *arg, enum metrics_format format),
				      void *arg);
struct metrics_http *metrics_http_free(struct metrics_http *h); /* accepts and returns NULL */

/* Returns the HTTP status for the bytes received so far, or 0 if the request is incomplete. */
int metrics_http_status(const char *request, size_t len);

#endif
