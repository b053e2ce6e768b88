/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses mosix.map, the table of nodes, and looks up nodes in it. The interface is in settings.h.
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/hosts.h"
#include "common/config/settings.h"
#include "common/config/text_file.h"
#include "common/number.h"
#include "common/word_list.h"

#define FILE_SIZE_MAX (16 << 20) /* 65535 lines of 250 bytes */
#define NODES_MAX 65535
#define NAME_SIZE sizeof(((struct map_node *)0)->name)

struct parser {
	const char *path;
	unsigned int line;
	struct hosts hosts; /* loaded when the first line needs it */
	bool hosts_loaded;
	struct map map;
	size_t size;
	struct err *e;
};

void map_done(struct map *m)
{
	free(m->nodes);
	*m = (struct map){0};
}

static void parser_done(struct parser *p)
{
	hosts_done(&p->hosts);
	map_done(&p->map);
}

static int map_fail(const struct parser *p, const char *what, const char *word)
{
	return err_set(p->e, -EINVAL, "%s:%u: %s%s%s", p->path, p->line, what, word ? ": " : "",
		       word ? word : "");
}

/* ------------------------------------------------------------------ words */

/* Splits off the next word. Returns NULL at the end of the line or at a comment. */
static char *next_word(char **text)
{
	char *p = *text + strspn(*text, " ");
	size_t len = strcspn(p, " #");

	if (len == 0)
		return NULL;
	if (p[len] == '#' || p[len] == '\0')
		*text = p + len + strlen(p + len);
	else
		*text = p + len + 1;
	p[len] = '\0';
	return p;
}

static int parse_u32(const char *text, uint32_t min, uint32_t max, uint32_t *ret)
{
	const int64_t v = number_parse(text, min, max);

	if (v < 0 || strlen(text) > 10)
		return -EINVAL;
	*ret = (uint32_t)v;
	return 0;
}

/* True if @name has the form FIRST-LAST, which commands take as a range of nodes. */
static bool is_range(const char *name)
{
	size_t first = strspn(name, "0123456789");
	const char *last = name + first + 1;

	return first && name[first] == '-' && *last && !last[strspn(last, "0123456789")];
}

const char *map_name_problem(const char *name)
{
	/*
	 * Keywords of commands, as in "mosixctl migrate JOB home" and "mosixctl balance off NODE".
	 */
	static const char *const words[] = {"home", "all", "on", "off", NULL};
	char lower[NAME_SIZE];
	struct in_addr a;
	size_t len = strlen(name);

	if (len == 0 || len >= NAME_SIZE)
		return "it must have 1 to 63 characters";
	for (size_t i = 0; i <= len; i++) {
		lower[i] = (char)tolower((unsigned char)name[i]);
		if (name[i] && (name[i] & 0x80 || (!isalnum(name[i]) && !strchr(".-_", name[i]))))
			return "it may only have the letters a to z, digits, '.', '-' and '_'";
	}
	if (!isalnum(*name) && *name != '_')
		return "it must begin with a letter or digit";
	if (strspn(name, "0123456789") == len)
		return "it looks like a node number";
	if (is_range(name))
		return "it looks like a range of node numbers";
	if (inet_pton(AF_INET, name, &a) == 1)
		return "it looks like an address";
	return word_list_has(words, lower) ? "this word is reserved in commands" : NULL;
}

static bool is_valid_name(const char *name)
{
	return !map_name_problem(name);
}

/* ------------------------------------------------------------------ /etc/hosts */

static const struct hosts *parser_hosts(struct parser *p)
{
	if (!p->hosts_loaded)
		hosts_load(&p->hosts);
	p->hosts_loaded = true;
	return &p->hosts;
}

/* True if @host is the name of this machine, with or without its domain. */
static bool is_own_name(const char *host)
{
	char own[256] = "";
	size_t len = strcspn(host, ".");

	if (gethostname(own, sizeof(own) - 1) < 0)
		return false;
	return !strcasecmp(own, host) ||
	       (strcspn(own, ".") == len && !strncasecmp(own, host, len) &&
		(!own[len] || !host[len]));
}

/* ------------------------------------------------------------------ lines */

static int reserve_nodes(struct parser *p, uint32_t more)
{
	if (more > NODES_MAX - p->map.count)
		return map_fail(p, "there are more than 65535 nodes", NULL);
	if (ARRAY_RESERVE(p->map.nodes, p->size, p->map.count + more) < 0)
		return err_set(p->e, -ENOMEM, "cannot read %s: out of memory", p->path);
	return 0;
}

static int set_name(struct parser *p, struct map_node *n, const char *prefix, bool alone)
{
	const char *problem = NULL, *found;
	char text[NAME_SIZE + 16];

	if (!prefix) {
		found = hosts_name(parser_hosts(p), n->addr, is_valid_name);
		strcpy(n->name, found ? found : "");
		return 0;
	}
	if (alone)
		snprintf(text, sizeof(text), "%s", prefix);
	else
		snprintf(text, sizeof(text), "%s%u", prefix, n->number);
	problem = map_name_problem(text);
	if (problem)
		return err_set(p->e, -EINVAL, "%s:%u: not a name for a node: %s: %s", p->path,
			       p->line, text, problem);
	strcpy(n->name, text);
	return 0;
}

/* Adds @count nodes with consecutive numbers and addresses, beginning with those of @like. */
static int add_nodes(struct parser *p, const struct map_node *like, uint32_t count,
		     const char *prefix)
{
	uint32_t first = ntohl(like->addr.s_addr), number = like->number;
	int r;

	if (number > NODES_MAX - (count - 1))
		return map_fail(p, "node numbers end at 65535: lower the number or the count",
				NULL);
	if (first > UINT32_MAX - (count - 1))
		return map_fail(p, "the addresses run over 255.255.255.255: lower the count", NULL);
	r = reserve_nodes(p, count);
	if (r < 0)
		return r;
	for (uint32_t i = 0; i < count; i++) {
		struct map_node *n = &p->map.nodes[p->map.count++];

		*n = *like;
		n->number = number + i;
		n->addr.s_addr = htonl(first + i);
		r = set_name(p, n, prefix, count == 1);
		if (r < 0)
			return r;
	}
	return 0;
}

static int parse_host(struct parser *p, const char *host, struct map_node *n)
{
	if (inet_pton(AF_INET, host, &n->addr) == 1)
		return 0;
	if (!hosts_address(parser_hosts(p), host, &n->addr))
		return map_fail(
			p,
			"neither an IPv4 address nor a name in /etc/hosts (write the address "
			"here, or the name there)",
			host);
	n->by_name = true;
	n->here = address_is_loopback(n->addr) && is_own_name(host);
	return 0;
}

static int add_line(struct parser *p, struct map_node *n, const char *host, uint32_t count,
		    const char *prefix)
{
	if (prefix && strlen(prefix) >= NAME_SIZE)
		return map_fail(p, "the name is too long: it may have 63 characters", NULL);
	if (parse_host(p, host, n) < 0)
		return -EINVAL;
	return add_nodes(p, n, count, prefix);
}

/* Parses a line that begins with FIRST-LAST. A count may follow the address, if it agrees. */
static int parse_range_line(struct parser *p, char *range, char *line)
{
	char *dash = strchr(range, '-'), *host = next_word(&line), *prefix = next_word(&line);
	struct map_node n = {.line = p->line};
	uint32_t last, count;

	*dash = '\0';
	if (parse_u32(range, 1, NODES_MAX, &n.number) < 0)
		return map_fail(p, "not a node number (1 to 65535)", range);
	if (parse_u32(dash + 1, n.number, NODES_MAX, &last) < 0)
		return map_fail(p, "not the last number of the range (up to 65535)", dash + 1);
	if (prefix && parse_u32(prefix, 0, UINT32_MAX, &count) == 0) {
		if (count != last - n.number + 1)
			return map_fail(p, "the count differs from the range: remove it", prefix);
		prefix = next_word(&line);
	}
	if (!host || next_word(&line))
		return map_fail(p, "expected FIRST-LAST ADDRESS [NAME]", NULL);
	return add_line(p, &n, host, last - n.number + 1, prefix);
}

static int parse_line(struct parser *p, char *line)
{
	char *number = next_word(&line), *host, *count, *prefix;
	struct map_node n = {.line = p->line};
	uint32_t c;

	if (!number)
		return 0;
	if (is_range(number))
		return parse_range_line(p, number, line);
	host = next_word(&line);
	count = next_word(&line);
	prefix = next_word(&line);
	if (!host || !count)
		return map_fail(
			p,
			"expected STARTING-NUMBER ADDRESS COUNT [NAME], where COUNT is 1 for a "
			"single node",
			NULL);
	if (next_word(&line))
		return map_fail(p, "there are more than four columns: begin a comment with #",
				NULL);
	if (parse_u32(number, 1, NODES_MAX, &n.number) < 0)
		return map_fail(p, "not a node number (1 to 65535)", number);
	if (parse_u32(count, 1, NODES_MAX, &c) < 0)
		return map_fail(p, "not a count (1 to 65535; 1 for a single node, before its name)",
				count);
	return add_line(p, &n, host, c, prefix);
}

/* ------------------------------------------------------------------ the whole map */

static int by_number(const void *a, const void *b)
{
	const struct map_node *x = a, *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

static int by_addr(const void *a, const void *b)
{
	const struct map_node *x = a, *y = b;

	return memcmp(&x->addr, &y->addr, sizeof(x->addr));
}

static int by_name(const void *a, const void *b)
{
	const struct map_node *x = a, *y = b;

	return strcasecmp(x->name, y->name);
}

/*
 * Sorts the map by @cmp and looks for two equal nodes. Returns the one from the later line, with
 * the earlier one in *@ret_other, or NULL. Empty names do not count as duplicates.
 */
static const struct map_node *find_duplicate(struct map *m, int (*cmp)(const void *, const void *),
					     const struct map_node **ret_other)
{
	if (m->count)
		qsort(m->nodes, m->count, sizeof(*m->nodes), cmp);
	for (uint32_t i = 1; i < m->count; i++) {
		const struct map_node *a = &m->nodes[i - 1], *b = &m->nodes[i];

		if (cmp(a, b) != 0 || (cmp == by_name && !b->name[0]))
			continue;
		*ret_other = a->line < b->line ? a : b;
		return a->line < b->line ? b : a;
	}
	return NULL;
}

static int map_fail_duplicate(const struct parser *p, const struct map_node *n,
			      const struct map_node *other, const char *what, const char *value)
{
	return err_set(p->e, -EINVAL, "%s:%u: two nodes have the %s %s (the other: line %u)",
		       p->path, n->line, what, value, other->line);
}

static int map_validate(struct parser *p)
{
	const struct map_node *n, *other;
	char addr[INET_ADDRSTRLEN];

	if (!p->map.count)
		return err_set(p->e, -EINVAL,
			       "%s: there is no node in the map: add lines like '1 192.168.1.10 1 "
			       "server'",
			       p->path);
	n = find_duplicate(&p->map, by_addr, &other);
	if (n)
		return map_fail_duplicate(p, n, other, "address",
					  inet_ntop(AF_INET, &n->addr, addr, sizeof(addr)));
	n = find_duplicate(&p->map, by_name, &other);
	if (n)
		return map_fail_duplicate(p, n, other, "name", n->name);
	/* Check the numbers last: the map must stay sorted by number. */
	n = find_duplicate(&p->map, by_number, &other);
	if (n)
		return err_set(p->e, -EINVAL, "%s:%u: node %u is already defined in line %u",
			       p->path, n->line, n->number, other->line);
	return 0;
}

int map_load(struct map *ret, const char *path, struct err *e)
{
	_cleanup_(parser_done) struct parser p = {.path = path, .e = e};
	_cleanup_free_ char *text = NULL;
	char *rest, *line;
	int r;

	r = text_read(path, FILE_SIZE_MAX, &text, e);
	if (r < 0)
		return r;
	for (rest = text; (line = strsep(&rest, "\n"));) {
		p.line++;
		r = parse_line(&p, line);
		if (r < 0)
			return r;
	}
	r = map_validate(&p);
	if (r < 0)
		return r;
	*ret = p.map;
	p.map = (struct map){0};
	return 0;
}

const struct map_node *map_by_number(const struct map *m, uint32_t number)
{
	struct map_node key = {.number = number};

	if (!m->count)
		return NULL;
	return bsearch(&key, m->nodes, m->count, sizeof(key), by_number);
}

const struct map_node *map_by_text(const struct map *m, const char *text)
{
	struct in_addr a;
	uint32_t number;
	bool is_addr = inet_pton(AF_INET, text, &a) == 1;

	if (parse_u32(text, 1, NODES_MAX, &number) == 0)
		return map_by_number(m, number);
	for (uint32_t i = 0; i < m->count && *text; i++) {
		const struct map_node *n = &m->nodes[i];

		if (strcasecmp(n->name, text) == 0 || (is_addr && n->addr.s_addr == a.s_addr))
			return n;
	}
	return NULL;
}
