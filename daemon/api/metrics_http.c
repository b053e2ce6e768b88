/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The HTTP server for metrics (metrics_http.h). A connection reads one request, sends the response,
 * and then discards further input for a moment. Closing with unread bytes would reset the
 * connection, and the client could lose the response.
 */
#include "daemon/api/metrics_http.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "daemon/base/acceptor.h"
#include "daemon/base/watchers.h"

#define CLIENTS_MAX 64
#define REQUEST_MAX 4096
#define TIMEOUT_SECONDS 5.0 /* lifetime of a connection */
#define DROP_MAX 1048576    /* bytes discarded after the request */

struct http_client {
	struct metrics_http *server;
	struct in_addr from;
	struct ev_io io;
	struct ev_timer deadline;
	char request[REQUEST_MAX + 1]; /* NUL-terminated */
	size_t request_len;
	char *answer;
	size_t length, sent;
	size_t dropped;
	struct http_client *prev, *next;
};

struct metrics_http {
	struct ev_loop *loop;
	struct acceptor acceptor;
	char *(*text)(void *arg, enum metrics_format format);
	void *arg;
	struct http_client *clients;
	unsigned int count;
};

static void client_free(struct http_client *c)
{
	ev_io_stop(c->server->loop, &c->io);
	ev_timer_stop(c->server->loop, &c->deadline);
	DL_DELETE(c->server->clients, c);
	c->server->count--;
	fd_close(c->io.fd);
	free(c->answer);
	free(c);
}

/* ------------------------------------------------------------------ the request */

static bool is_metrics_path(const char *path, size_t len)
{
	static const char want[] = "/metrics";
	size_t n = sizeof(want) - 1;

	return len >= n && !memcmp(path, want, n) && (len == n || path[n] == '?');
}

/* Returns the status for a request line, "METHOD SP PATH SP HTTP/1.x". Headers do not affect it. */
static int request_line_status(const char *line, size_t len)
{
	const char *end = line + len, *path, *version;

	path = memchr(line, ' ', len);
	version = path ? memchr(path + 1, ' ', (size_t)(end - path - 1)) : NULL;
	if (!version || version == path + 1 || end - version < 9 ||
	    memcmp(version, " HTTP/1.", 8) != 0)
		return 400;
	if (path - line != 3 || memcmp(line, "GET", 3) != 0)
		return 405;
	return is_metrics_path(path + 1, (size_t)(version - path - 1)) ? 200 : 404;
}

int metrics_http_status(const char *request, size_t len)
{
	const char *end = memmem(request, len, "\r\n\r\n", 4);

	if (!end)
		return len >= REQUEST_MAX ? 431 : 0;
	end = memchr(request, '\r', len);
	return request_line_status(request, (size_t)(end - request));
}

/* Chooses OpenMetrics, unless the Accept header names text/plain but not OpenMetrics. */
static enum metrics_format choose_format(const char *request)
{
	const char *accept = strcasestr(request, "\r\nAccept:");
	const char *end = accept ? strstr(accept + 2, "\r\n") : NULL;
	const char *plain = end ? strcasestr(accept, "text/plain") : NULL;
	const char *open = end ? strcasestr(accept, "application/openmetrics-text") : NULL;

	return plain && plain < end && (!open || open > end) ? METRICS_PROMETHEUS : METRICS_OPEN;
}

/* ------------------------------------------------------------------ the response */

static const char *reason_phrase(int status)
{
	switch (status) {
	case 200:
		return "OK";
	case 400:
		return "Bad Request";
	case 404:
		return "Not Found";
	case 405:
		return "Method Not Allowed";
	case 431:
		return "Request Header Fields Too Large";
	default:
		return "Internal Server Error";
	}
}

static int make_answer(struct http_client *c, int status)
{
	static const char *const types[] = {
		[METRICS_OPEN] = "application/openmetrics-text; version=1.0.0; charset=utf-8",
		[METRICS_PROMETHEUS] = "text/plain; version=0.0.4; charset=utf-8",
	};
	enum metrics_format format = choose_format(c->request);
	_cleanup_free_ char *body = NULL;
	const char *text;
	int n;

	if (status == 200) {
		body = c->server->text(c->server->arg, format);
		status = body ? 200 : 500;
	}
	text = body ? body : "Only GET /metrics is answered here.\n";
	n = asprintf(&c->answer,
		     "HTTP/1.1 %d %s\r\nContent-Type: %s\r\nContent-Length: %zu\r\n%s"
		     "Connection: close\r\n\r\n%s",
		     status, reason_phrase(status),
		     body ? types[format] : "text/plain; charset=utf-8", strlen(text),
		     status == 405 ? "Allow: GET\r\n" : "", text);
	if (n < 0) {
		c->answer = NULL;
		return -ENOMEM;
	}
	c->length = (size_t)n;
	return 0;
}

static void client_watch(struct http_client *c, int events)
{
	ev_io_stop(c->server->loop, &c->io);
	ev_io_set(&c->io, c->io.fd, events);
	ev_io_start(c->server->loop, &c->io);
}

/* Sends more of the response. Returns 0, or a negative errno if the connection must be closed. */
static int send_answer(struct http_client *c)
{
	ssize_t n = send(c->io.fd, c->answer + c->sent, c->length - c->sent, MSG_NOSIGNAL);

	if (n < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -errno;
	c->sent += (size_t)n;
	if (c->sent < c->length)
		return 0;
	client_watch(c, EV_READ);
	return shutdown(c->io.fd, SHUT_WR) < 0 ? -errno : 0;
}

static int drop_rest(struct http_client *c)
{
	char buf[4096];
	ssize_t n = recv(c->io.fd, buf, sizeof(buf), 0);

	if (n < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -errno;
	c->dropped += (size_t)n;
	return n == 0 || c->dropped > DROP_MAX ? -EPIPE : 0;
}

static int read_request(struct http_client *c)
{
	ssize_t n = recv(c->io.fd, c->request + c->request_len, REQUEST_MAX - c->request_len, 0);
	int status;

	if (n < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -errno;
	if (n == 0)
		return -EPIPE;
	c->request_len += (size_t)n;
	status = metrics_http_status(c->request, c->request_len);
	if (!status)
		return 0;
	if (make_answer(c, status) < 0)
		return -ENOMEM;
	client_watch(c, EV_WRITE);
	return 0;
}

/* ------------------------------------------------------------------ event loop callbacks */

static void client_on_io(struct ev_loop *loop, struct ev_io *io, int revents)
{
	struct http_client *c = io->data;
	int r;

	if (!c->answer)
		r = read_request(c);
	else if (c->sent < c->length)
		r = send_answer(c);
	else
		r = drop_rest(c);
	if (r < 0)
		client_free(c);
}

static void client_on_deadline(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	client_free(t->data);
}

/* Returns the oldest connection of the address that has most. */
static struct http_client *find_victim(const struct metrics_http *h)
{
	struct http_client *victim = NULL;
	unsigned int most = 0;

	for (struct http_client *c = h->clients; c; c = c->next) {
		unsigned int count = 0;

		for (const struct http_client *other = c; other; other = other->next)
			count += other->from.s_addr == c->from.s_addr;
		if (count > most) {
			most = count;
			victim = c;
		}
	}
	return victim;
}

static void on_connection(void *arg, int fd, struct in_addr from)
{
	struct http_client *c = calloc(1, sizeof(*c));
	struct metrics_http *h = arg;

	if (!c) {
		fd_close(fd);
		return;
	}
	c->server = h;
	c->from = from;
	reader_start(h->loop, &c->io, client_on_io, c, fd);
	timer_start(h->loop, &c->deadline, client_on_deadline, c, TIMEOUT_SECONDS, 0.0);
	DL_APPEND(h->clients, c);
	if (++h->count > CLIENTS_MAX)
		client_free(find_victim(h));
}

struct metrics_http *metrics_http_new(struct ev_loop *loop, int listener,
				      char *(*text)(void *arg, enum metrics_format format),
				      void *arg)
{
	struct metrics_http *h = calloc(1, sizeof(*h));

	if (!h)
		return NULL;
	h->loop = loop;
	h->text = text;
	h->arg = arg;
	acceptor_start(&h->acceptor, loop, listener, on_connection, h);
	return h;
}

struct metrics_http *metrics_http_free(struct metrics_http *h)
{
	if (!h)
		return NULL;
	while (h->clients)
		client_free(h->clients);
	acceptor_close(&h->acceptor, h->loop);
	free(h);
	return NULL;
}
