/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the host, the origin and the token of a request; see access.h. */
#include "cli/web/access.h"

#include <string.h>

#include "common/array.h"
#include "common/number.h"

#define SCHEME "http://"

/* Any port will do, because ssh -L may give the browser another one. */
static bool is_loopback(const char *host)
{
	static const char *const names[] = {"127.0.0.1", "localhost", "[::1]"};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		const size_t len = strlen(names[i]);

		if (!strncasecmp(host, names[i], len))
			return !host[len] ||
			       (host[len] == ':' && number_parse(host + len + 1, 1, 65535) > 0);
	}
	return false;
}

static bool is_from_other_origin(const struct web_request *q)
{
	if (q->origin)
		return strncmp(q->origin, SCHEME, strlen(SCHEME)) != 0 ||
		       strcasecmp(q->origin + strlen(SCHEME), q->host) != 0;
	/* The user may follow a link from a terminal that is a web page itself. */
	if (q->fetch_dest && !strcmp(q->fetch_dest, "document"))
		return false;
	return q->fetch_site && strcmp(q->fetch_site, "same-origin") != 0 &&
	       strcmp(q->fetch_site, "none") != 0;
}

/* Takes the same time wherever the two differ. */
static bool is_token(const char *text, const char *token)
{
	volatile int difference = 0;

	for (size_t i = 0; i < WEB_TOKEN_LENGTH; i++)
		difference |= text[i] ^ token[i];
	return !difference;
}

const char *web_refusal(const struct web_request *q, const char *token, const char **ret_rest)
{
	if (!q->host || !is_loopback(q->host))
		return "This server answers only as 127.0.0.1 or localhost. Reach it with ssh -L.";
	if (is_from_other_origin(q))
		return "This server answers only its own page.";
	if (q->path[0] != '/' || strcspn(q->path + 1, "/") != WEB_TOKEN_LENGTH ||
	    !is_token(q->path + 1, token))
		return "The token is missing or wrong. Open the whole address that mosixctl web "
		       "has "
		       "printed.";
	*ret_rest = q->path + 1 + WEB_TOKEN_LENGTH;
	return NULL;
}
