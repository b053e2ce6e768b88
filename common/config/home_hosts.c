/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moves a node's names to a line of their own, since one may share a line with "localhost". */
#include "common/config/home_hosts.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/cleanup.h"

#define BLANKS " \t\r"

struct table {
	struct home_host *hosts;
	size_t count;
};

static int compare_names(const void *a, const void *b)
{
	return strcasecmp(((const struct home_host *)a)->name, ((const struct home_host *)b)->name);
}

/* "n1" and "n1.example.org" name the same machine. */
static bool is_name_of(const char *word, const char *name)
{
	const size_t len = strcspn(name, ".");

	return strcspn(word, ".") == len && strncasecmp(word, name, len) == 0;
}

static bool is_localhost(const char *word)
{
	return is_name_of(word, "localhost");
}

/* Returns the host to whose address @word must move from a line with @address, or NULL. */
static const struct home_host *find_owner(struct table t, const char *word, const char *address)
{
	const bool is_loopback =
		!strncmp(address, "127.", strlen("127.")) || !strcmp(address, "::1");
	struct home_host *h = bsearch(&(struct home_host){.name = word}, t.hosts, t.count,
				      sizeof(*h), compare_names);

	if (is_localhost(word))
		return NULL;
	if (h)
		h->is_listed = true;
	if (!is_loopback)
		return h && h->is_binding && strcmp(address, inet_ntoa(h->address)) != 0 ? h : NULL;
	for (size_t i = 0; !h && i < t.count; i++)
		if (is_name_of(word, t.hosts[i].name))
			h = &t.hosts[i];
	return h;
}

/* Writes @line in pieces, which it changes. Returns true if a name has left its address. */
static bool write_pieces(FILE *out, char *line, struct table t)
{
	char *rest, last[INET6_ADDRSTRLEN] = "";
	const char *address, *word;
	bool has_moved = false;

	line[strcspn(line, "#")] = '\0';
	address = strtok_r(line, BLANKS, &rest);
	while (address && (word = strtok_r(NULL, BLANKS, &rest))) {
		const struct home_host *owner = find_owner(t, word, address);
		const char *now = owner ? inet_ntoa(owner->address) : address;

		if (strcmp(now, last) != 0)
			fprintf(out, "%s%s", *last ? "\n" : "", now);
		snprintf(last, sizeof(last), "%s", now);
		fprintf(out, " %s", word);
		has_moved |= owner != NULL;
	}
	return has_moved;
}

char *home_hosts_rewrite(const char *text, struct home_host *hosts, size_t count)
{
	_cleanup_free_ char *copy = strdup(text), *result = NULL;
	size_t size;
	FILE *out = copy ? open_memstream(&result, &size) : NULL;

	if (!out)
		return NULL;
	qsort(hosts, count, sizeof(*hosts), compare_names);
	for (char *rest = copy; rest && *rest;) {
		char *line = strsep(&rest, "\n");
		const char *original = text + (line - copy);
		const long start = ftell(out);

		if (!write_pieces(out, line, (struct table){hosts, count}) &&
		    fseek(out, start, SEEK_SET) == 0)
			fwrite(original, 1, strcspn(original, "\n"), out);
		fputc('\n', out);
	}
	for (size_t i = 0; i < count; i++)
		if (hosts[i].is_binding && !hosts[i].is_listed && !is_localhost(hosts[i].name) &&
		    (!i || compare_names(&hosts[i - 1], &hosts[i]) != 0))
			fprintf(out, "%s %s\n", inet_ntoa(hosts[i].address), hosts[i].name);
	return fclose(out) == 0 ? steal_ptr(result) : NULL;
}
