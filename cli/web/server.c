/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers the requests of the page; see server.h. */
#include "cli/web/server.h"

#include <fcntl.h>
#include <microhttpd.h>
#include <string.h>
#include <sys/stat.h>
#include <linux/openat2.h>

#include "cli/web/commands.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/err.h"
#include "common/fd.h"

#define CONNECTIONS_MAX 128u
#define IDLE_SECONDS 30u
#define RUN "/run/"
#define TEXT "text/plain; charset=utf-8"

static const char *const headers[][2] = {
	/* With trusted types, the browser refuses to turn any string into markup. */
	{"Content-Security-Policy",
	 "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
	 "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
	 "require-trusted-types-for 'script'; trusted-types 'none'"},
	{"Cross-Origin-Opener-Policy", "same-origin"},
	{"Cross-Origin-Resource-Policy", "same-origin"},
	{"Referrer-Policy", "same-origin"}, /* the address holds the token */
	{"X-Content-Type-Options", "nosniff"},
	{"Cache-Control", "no-store"},
};

static const char *const types[][2] = {
	{".html", "text/html; charset=utf-8"},
	{".css", "text/css; charset=utf-8"},
	{".js", "text/javascript; charset=utf-8"},
	{".svg", "image/svg+xml"},
};

/* Frees @r, which is NULL if memory is short. */
static enum MHD_Result send_response(struct MHD_Connection *c, unsigned int status,
				     const char *type, struct MHD_Response *r)
{
	enum MHD_Result result;

	if (!r)
		return MHD_NO;
	result = MHD_add_response_header(r, "Content-Type", type);
	for (size_t i = 0; result && i < ARRAY_SIZE(headers); i++)
		result = MHD_add_response_header(r, headers[i][0], headers[i][1]);
	if (result)
		result = MHD_queue_response(c, status, r);
	MHD_destroy_response(r);
	return result;
}

static struct MHD_Response *response_of(const char *text)
{
	return MHD_create_response_from_buffer(strlen(text), (void *)text, MHD_RESPMEM_MUST_COPY);
}

static enum MHD_Result send_error(struct MHD_Connection *c, unsigned int status, const char *text)
{
	return send_response(c, status, TEXT, response_of(text));
}

/* Takes @fd. */
static enum MHD_Result send_fd(struct MHD_Connection *c, unsigned int status, const char *type,
			       int fd)
{
	struct MHD_Response *r = NULL;
	struct stat st;

	if (fstat(fd, &st) == 0)
		r = MHD_create_response_from_fd64((uint64_t)st.st_size, fd);
	if (!r)
		fd_close(fd);
	return send_response(c, status, type, r);
}

/* The page's links are relative, so its address needs the slash after the token. */
static enum MHD_Result send_redirection(struct MHD_Connection *c, const struct web_site *site)
{
	struct MHD_Response *r = response_of("");
	char path[sizeof(site->token) + 2];

	snprintf(path, sizeof(path), "/%s/", site->token);
	if (r)
		MHD_add_response_header(r, "Location", path);
	return send_response(c, MHD_HTTP_FOUND, TEXT, r);
}

static const char *type_of(const char *name)
{
	const char *suffix = strrchr(name, '.');

	for (size_t i = 0; suffix && i < ARRAY_SIZE(types); i++)
		if (!strcmp(suffix, types[i][0]))
			return types[i][1];
	return NULL;
}

static enum MHD_Result send_file(struct MHD_Connection *c, const char *name)
{
	_cleanup_fd_ int dir = open(MOSIX_WEBDIR, O_PATH | O_DIRECTORY | O_CLOEXEC);
	const char *type = type_of(name);
	const int fd = type ? open_resolved(dir, name, O_RDONLY | O_CLOEXEC, RESOLVE_BENEATH) : -1;

	if (fd < 0)
		return send_error(c, MHD_HTTP_NOT_FOUND, "There is no such page.");
	return send_fd(c, MHD_HTTP_OK, type, fd);
}

/* Returns NULL if the operand is missing, empty, or has a zero byte. */
static const char *operand_of(struct MHD_Connection *c, const char *name)
{
	const char *value = NULL;
	size_t len = 0;

	MHD_lookup_connection_value_n(c, MHD_GET_ARGUMENT_KIND, name, strlen(name), &value, &len);
	return value && len && strlen(value) == len ? value : NULL;
}

static enum MHD_Result send_output(struct MHD_Connection *c, const struct web_site *site,
				   const char *name)
{
	const int client =
		MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	const struct web_command *command = web_command_find(name);
	const char *values[WEB_OPERANDS_MAX] = {NULL};
	struct web_output out;
	struct err e;
	int r;

	if (!strcmp(name, "session"))
		return send_response(c, MHD_HTTP_OK, TEXT, response_of(site->session));
	if (!command)
		return send_error(c, MHD_HTTP_NOT_FOUND, "There is no such command.");
	for (size_t i = 0; i < WEB_OPERANDS_MAX && command->operands[i]; i++) {
		values[i] = operand_of(c, command->operands[i]);
		if (!values[i])
			return send_error(c, MHD_HTTP_BAD_REQUEST, "The command lacks an operand.");
	}
	r = web_command_run(site->mosixctl, command, values, client, &out);
	if (r < 0) {
		err_sys(&e, r, "cannot run %s", site->mosixctl);
		return send_error(c, MHD_HTTP_INTERNAL_SERVER_ERROR, e.text);
	}
	return send_fd(c, out.has_failed ? MHD_HTTP_CONFLICT : MHD_HTTP_OK, TEXT, out.fd);
}

static const char *header_of(struct MHD_Connection *c, const char *name)
{
	return MHD_lookup_connection_value(c, MHD_HEADER_KIND, name);
}

/*
 * The library calls this after the headers, for each part of a body, and at the end. An answer to
 * the first call closes the connection.
 */
static enum MHD_Result on_request(void *data, struct MHD_Connection *c, const char *path,
				  const char *method, const char *version, const char *body,
				  size_t *body_size, void **seen)
{
	const struct web_site *site = data;
	const struct web_request q = {
		.path = path,
		.host = header_of(c, "Host"),
		.origin = header_of(c, "Origin"),
		.fetch_site = header_of(c, "Sec-Fetch-Site"),
		.fetch_dest = header_of(c, "Sec-Fetch-Dest"),
	};
	const char *rest = "", *refusal = web_refusal(&q, site->token, &rest);

	if (refusal)
		return send_error(c, MHD_HTTP_FORBIDDEN, refusal);
	if (!*seen) {
		*seen = c;
		return MHD_YES;
	}
	if (*body_size)
		return MHD_NO; /* the page sends none */
	if (!strcmp(method, "POST") && !strncmp(rest, RUN, strlen(RUN)))
		return send_output(c, site, rest + strlen(RUN));
	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
		return send_error(c, MHD_HTTP_METHOD_NOT_ALLOWED, "This page can only be read.");
	if (!rest[0])
		return send_redirection(c, site);
	return send_file(c, rest[1] ? rest + 1 : "index.html");
}

struct MHD_Daemon *web_server_start(int listener, struct web_site *site)
{
	return MHD_start_daemon(MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_THREAD_PER_CONNECTION |
					MHD_USE_ITC,
				0, NULL, NULL, on_request, site, MHD_OPTION_LISTEN_SOCKET, listener,
				MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX,
				MHD_OPTION_CONNECTION_TIMEOUT, IDLE_SECONDS, MHD_OPTION_END);
}

void web_server_stop(struct MHD_Daemon *server)
{
	MHD_stop_daemon(server);
}
