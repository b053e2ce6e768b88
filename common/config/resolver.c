/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and rewrites resolv.conf; see resolver.h. */
#include "common/config/resolver.h"

#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/net/job_address.h"
#include "common/number.h"

#define KEYWORD "nameserver"
#define DNS_PORT 53

static const char *next_line(const char *line)
{
	line += strcspn(line, "\n");
	return *line ? line + 1 : line;
}

/* Returns true if @line names a server. */
static bool parse_server(const char *line, union socket_address *ret)
{
	char word[INET6_ADDRSTRLEN + IF_NAMESIZE + 1] = "", *scope;
	size_t len;

	if (strncmp(line, KEYWORD, strlen(KEYWORD)) != 0)
		return false;
	line += strlen(KEYWORD);
	line += strspn(line, " \t");
	len = strcspn(line, " \t\r\n#;");
	if (len >= sizeof(word))
		return false;
	memcpy(word, line, len);
	*ret = (union socket_address){
		.in6 = {.sin6_family = AF_INET, .sin6_port = htons(DNS_PORT)}};
	if (inet_pton(AF_INET, word, &ret->in.sin_addr) == 1)
		return true;
	scope = strchr(word, '%');
	if (scope) {
		*scope++ = '\0';
		ret->in6.sin6_scope_id = (uint32_t)number_after(scope, "", 10);
		if (!ret->in6.sin6_scope_id)
			ret->in6.sin6_scope_id = if_nametoindex(scope);
	}
	ret->in6.sin6_family = AF_INET6;
	return inet_pton(AF_INET6, word, &ret->in6.sin6_addr) == 1;
}

static bool is_local(const union socket_address *a)
{
	const struct in6_addr ip = socket_address_ip(a);

	return address_is_loopback(&ip) || address_is_any(&ip) || address_is_link_local(&ip);
}

void resolver_find_server(const char *text, union socket_address *ret)
{
	union socket_address a;
	bool found = false;

	(void)parse_server(KEYWORD " 127.0.0.1", ret);
	for (const char *line = text; *line; line = next_line(line)) {
		if (!parse_server(line, &a))
			continue;
		if (!found || is_local(&a))
			*ret = a;
		found = true;
		if (is_local(&a))
			break;
	}
}

char *resolver_rewrite(const char *text, uint32_t gateway)
{
	union socket_address a;
	bool replaced = false, found = false;
	char *out = NULL;
	size_t len;
	FILE *f = open_memstream(&out, &len);

	if (!f)
		return NULL;
	for (const char *line = text; *line; line = next_line(line)) {
		const bool is_server = parse_server(line, &a);

		found |= is_server;
		if (!is_server || !is_local(&a)) {
			fwrite(line, 1, (size_t)(next_line(line) - line), f);
		} else if (!replaced) {
			fprintf(f, KEYWORD " %s\n", job_address_text(gateway, AF_INET).s);
			replaced = true;
		}
	}
	if (!found)
		fprintf(f, "\n" KEYWORD " %s\n", job_address_text(gateway, AF_INET).s);
	if (fclose(f) == 0)
		return out;
	free(out);
	return NULL;
}
