/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses mosixd.conf; see settings.h. The table keys[] lists every setting with its parser and its
 * range: add new settings there.
 */
#include "common/config/settings.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/hosts.h"
#include "common/config/ini.h"
#include "common/config/quantity.h"
#include "common/config/text_file.h"
#include "common/files/mount_point.h"
#include "common/number.h"

#define FILE_SIZE_MAX (1 << 20)
#define KEYS_MAX 48

struct reader {
	const char *path;
	unsigned int line;
	const char *section;         /* points into keys[]; NULL before the first section */
	unsigned int seen[KEYS_MAX]; /* line that set keys[n]; 0 = none */
	struct conf conf;
	struct err *e;
};

struct key {
	const char *section, *name;
	int (*set)(struct reader *r, const struct key *k, const char *value);
	size_t offset;
	uint32_t min, max;
	enum quantity_unit unit; /* 0 = a plain number */
};

static int conf_fail(const struct reader *r, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

static int conf_fail(const struct reader *r, const char *fmt, ...)
{
	char what[ERR_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(what, sizeof(what), fmt, ap);
	va_end(ap);
	return err_set(r->e, -EINVAL, "%s:%u: %s", r->path, r->line, what);
}

/* ------------------------------------------------------------------ values */

/* Returns 1, or 0 if @text is not a decimal number from @min to @max. */
static int parse_number(const char *text, uint32_t min, uint32_t max, uint32_t *ret)
{
	const int64_t v = number_parse(text, min, max);

	if (v >= 0)
		*ret = (uint32_t)v;
	return v >= 0;
}

static int set_u32(struct reader *r, const struct key *k, const char *value)
{
	uint32_t v;

	if (k->unit ? !quantity_parse_whole(value, k->unit, k->min, k->max, &v)
		    : !parse_number(value, k->min, k->max, &v))
		return conf_fail(r, "%s must be a number from %u to %u%s%s: %s", k->name, k->min,
				 k->max, k->unit ? ", in " : "",
				 k->unit ? quantity_name(k->unit) : "", value);
	memcpy((char *)&r->conf + k->offset, &v, sizeof(v));
	return 0;
}

static int set_port(struct reader *r, const struct key *k, const char *value)
{
	uint32_t v;

	if (!parse_number(value, 1, UINT16_MAX, &v))
		return conf_fail(r, "%s must be a number from 1 to 65535: %s", k->name, value);
	r->conf.port = (uint16_t)v;
	return 0;
}

static int set_path(struct reader *r, const struct key *k, const char *value)
{
	size_t len = strlen(value);

	if (*value != '/' || len >= sizeof(r->conf.map_path))
		return conf_fail(r, "an absolute path is needed, of up to %zu bytes: %s",
				 sizeof(r->conf.map_path) - 1, value);
	memcpy((char *)&r->conf + k->offset, value, len + 1);
	return 0;
}

static int parse_bool(struct reader *r, const struct key *k, const char *value, bool *ret)
{
	static const char *const words[] = {"no", "yes", "false",    "true",    "off", "on",
					    "0",  "1",   "disabled", "enabled", NULL};

	for (size_t i = 0; words[i]; i++) {
		if (strcasecmp(value, words[i]) != 0)
			continue;
		*ret = i % 2;
		return 0;
	}
	return conf_fail(r, "%s must be yes or no: %s", k->name, value);
}

static int set_bool(struct reader *r, const struct key *k, const char *value)
{
	return parse_bool(r, k, value, (bool *)((char *)&r->conf + k->offset));
}

/* Returns the classes that @word names as a mask: "3", "0-3" or "all". Returns 0 for other words.
 */
static unsigned int parse_classes(char *word)
{
	char *dash = strchr(word, '-');
	uint32_t first, last;

	if (strcasecmp(word, "all") == 0)
		return 0xff;
	if (dash)
		*dash = '\0';
	if (!parse_number(word, 0, 7, &first) ||
	    !parse_number(dash ? dash + 1 : word, first, 7, &last))
		return 0;
	return (2u << last) - (1u << first);
}

static int set_classes(struct reader *r, const struct key *k, const char *value)
{
	_cleanup_free_ char *copy = strdup(strcasecmp(value, "none") == 0 ? "" : value);
	char *word, *save;

	if (!copy)
		return conf_fail(r, "out of memory");
	r->conf.guest_classes = 0;
	for (word = strtok_r(copy, ", ", &save); word; word = strtok_r(NULL, ", ", &save)) {
		const unsigned int classes = parse_classes(word);

		if (!classes)
			return conf_fail(
				r,
				"%s must be numbers from 0 to 7, ranges like 0-3, all or none: %s",
				k->name, value);
		r->conf.guest_classes |= (uint8_t)classes;
	}
	return 0;
}

/*
 * Parses HOST[:PORT]; without PORT, ret->port is 0. Returns false if @word is malformed or the host
 * is unknown.
 */
static bool parse_seed(char *word, struct conf_seed *ret)
{
	char *colon = strchr(word, ':');
	uint32_t port = 0;
	struct hosts hosts;
	bool found;

	if (colon) {
		*colon = '\0';
		if (!parse_number(colon + 1, 1, UINT16_MAX, &port))
			return false;
	}
	ret->port = (uint16_t)port;
	if (inet_pton(AF_INET, word, &ret->addr) == 1)
		return true;
	hosts_load(&hosts);
	found = hosts_address(&hosts, word, &ret->addr);
	hosts_done(&hosts);
	return found;
}

static int set_seeds(struct reader *r, const struct key *k, const char *value)
{
	_cleanup_free_ char *copy = strdup(value);
	char *word, *save;

	if (!copy)
		return conf_fail(r, "out of memory");
	for (word = strtok_r(copy, ", ", &save); word; word = strtok_r(NULL, ", ", &save)) {
		if (r->conf.seed_count == CONF_SEEDS)
			return conf_fail(r, "there are more than %d %s: list only a few nodes",
					 CONF_SEEDS, k->name);
		if (!parse_seed(word, &r->conf.seeds[r->conf.seed_count]))
			return conf_fail(r,
					 "a seed must be HOST or HOST:PORT, where HOST is an IPv4 "
					 "address or a name in /etc/hosts: %s",
					 value);
		r->conf.seed_count++;
	}
	return 0;
}

/*
 * Turns the marks that people put between paths into spaces, as in "/usr, /opt" or "/usr:/opt", and
 * drops repeated and trailing slashes.
 */
static void tidy_paths(char *list)
{
	char *to = list;

	for (char *p = list; *p; p++)
		if (strchr(",;:", *p) && (!p[1] || p[1] == ' ' || p[1] == '/'))
			*p = ' ';
	for (const char *p = list; *p; p++) {
		const bool ends_path = (!p[1] || p[1] == ' ') && to > list && to[-1] != ' ';

		if (*p != '/' || (p[1] != '/' && !ends_path))
			*to++ = *p;
	}
	*to = '\0';
}

static int set_same_trees(struct reader *r, const struct key *k, const char *value)
{
	_cleanup_free_ char *copy = strdup(value);
	struct conf *c = &r->conf;
	char *word, *save;

	if (!copy)
		return conf_fail(r, "out of memory");
	tidy_paths(copy);
	for (word = strtok_r(copy, " ", &save); word; word = strtok_r(NULL, " ", &save)) {
		if (c->same_count == CONF_SAME_TREES)
			return conf_fail(r, "%s has more than %d trees", k->name, CONF_SAME_TREES);
		if (!mount_point_is_valid(word) || strlen(word) >= sizeof(c->same_trees[0]))
			return conf_fail(r, "this path cannot be the same on all nodes: %s", word);
		strcpy(c->same_trees[c->same_count++], word);
	}
	return 0;
}

/* Copies one entry of [users] allow, without its quotes. Returns its end, or NULL. */
static char *take_entry(const char **text, char *to, char *quote)
{
	const char *p = *text;
	const char *const first = to;

	for (; *p && *p != ',' && *p != ';'; p++) {
		if (*quote ? *p == *quote : *p == '"' || *p == '\'') {
			*quote = (char)(*quote ? 0 : *p);
			if (!*quote && ini_is_comment(p + 1))
				p += strlen(p) - 1;
		} else if (*p == '\\' && p[1] == ' ') {
			*to++ = *++p;
		} else if (*p == ' ' && !*quote && ini_is_comment(p + 1)) {
			p += strlen(p) - 1;
		} else if (*p == ' ') {
			if (to > first && to[-1] != CONF_BARE_BLANK)
				*to++ = *quote ? ' ' : CONF_BARE_BLANK;
		} else {
			/* limits.conf marks a group with "@", and sudoers with "%". */
			const bool begins = to == first || to[-1] == CONF_BARE_BLANK;

			if (*p == '*' || *p == '!' ||
			    (begins && strchr("@%", *p) && strchr(" ,;", p[1])))
				return NULL;
			*to++ = (char)(begins && *p == '%' ? '@' : *p);
		}
	}
	while (to > first && (to[-1] == ' ' || to[-1] == CONF_BARE_BLANK))
		to--;
	*text = p + (*p != '\0');
	return to;
}

/* Gets @value with its quotes and its comment, because each name may have quotes of its own. */
static int set_allowed_users(struct reader *r, const struct key *k, const char *value)
{
	char *to = r->conf.allowed_users, quote = 0;
	const char *p = ini_is_comment(value) ? "" : value;

	if (strlen(value) + 1 >= sizeof(r->conf.allowed_users))
		return conf_fail(r, "%s is longer than %zu bytes: name a group instead, like @lab",
				 k->name, sizeof(r->conf.allowed_users) - 2);
	do {
		to = take_entry(&p, to, &quote);
		if (!to || (quote && !*p))
			return conf_fail(r,
					 "%s must list users and groups, like alice, @lab, "
					 "\"@domain users\": %s",
					 k->name, value);
		*to++ = ',';
	} while (*p);
	*to = '\0';
	return 0;
}

static int set_level(struct reader *r, const struct key *k, const char *value)
{
	static const struct {
		const char *name;
		uint32_t level;
	} levels[] = {{"error", 3}, {"err", 3},  {"warning", 4},
		      {"warn", 4},  {"info", 6}, {"debug", 7}};
	char number[2] = "";

	for (size_t i = 0; i < ARRAY_SIZE(levels); i++) {
		number[0] = (char)('0' + levels[i].level);
		if (strcasecmp(value, levels[i].name) != 0 && strcmp(value, number) != 0)
			continue;
		r->conf.log_level = levels[i].level;
		return 0;
	}
	return conf_fail(r, "%s must be error, warning, info or debug: %s", k->name, value);
}

static bool is_off(const char *value)
{
	return !strcasecmp(value, "off") || !strcasecmp(value, "no");
}

/* Parses ADDRESS:PORT, such as "127.0.0.1:9251", or "off". */
static int set_listen(struct reader *r, const struct key *k, const char *value)
{
	struct sockaddr_in at = {.sin_family = AF_INET};
	const char *colon = strchr(value, ':');
	char address[INET_ADDRSTRLEN] = "";
	uint32_t port = 0;

	if (colon && (size_t)(colon - value) < sizeof(address))
		memcpy(address, value, (size_t)(colon - value));
	if (!is_off(value) && (!colon || !parse_number(colon + 1, 1, UINT16_MAX, &port) ||
			       inet_pton(AF_INET, address, &at.sin_addr) != 1))
		return conf_fail(r, "%s must be off or ADDRESS:PORT, like 127.0.0.1:9251: %s",
				 k->name, value);
	at.sin_port = htons((uint16_t)port);
	memcpy((char *)&r->conf + k->offset, &at, sizeof(at));
	return 0;
}

static int set_pool(struct reader *r, const struct key *k, const char *value)
{
	r->conf.pool = (struct pool){0};
	if (is_off(value) || pool_parse(value, &r->conf.pool))
		return 0;
	return conf_fail(
		r, "%s must be off or an IPv4 network from /%d to /%d, like 10.213.0.0/16: %s",
		k->name, POOL_PREFIX_MIN, POOL_PREFIX_MAX, value);
}

#define U32(member) set_u32, offsetof(struct conf, member)

static const struct key keys[] = {
	{"node", "number", U32(node), 0, 65535, 0},
	{"node", "port", set_port, 0, 0, 0, 0},
	{"node", "map", set_path, offsetof(struct conf, map_path), 0, 0, 0},
	{"node", "key", set_path, offsetof(struct conf, key_path), 0, 0, 0},
	{"cluster", "seeds", set_seeds, 0, 0, 0, 0},
	{"cluster", "mesh", U32(mesh), 2, 65535, 0},
	{"cluster", "same_trees", set_same_trees, 0, 0, 0, 0},
	{"cluster", "grace", U32(grace), 1, 86400, QUANTITY_SECONDS},
	{"guests", "max", U32(guests_max), 0, 1000000, 0},
	{"guests", "classes", set_classes, 0, 0, 0, 0},
	{"guests", "owner_first", set_bool, offsetof(struct conf, owner_first), 0, 0, 0},
	{"users", "strict", set_bool, offsetof(struct conf, strict_users), 0, 0, 0},
	{"users", "allow", set_allowed_users, 0, 0, 0, 0},
	{"users", "memory", U32(user_memory), 0, 1u << 30, QUANTITY_MIB},
	{"users", "processes", U32(user_processes), 0, 1u << 22, 0},
	{"users", "cpus", U32(user_cpus), 0, 1000000, QUANTITY_PERCENT},
	{"queue", "binding", set_bool, offsetof(struct conf, binds_needs), 0, 0, 0},
	{"balance", "enabled", set_bool, offsetof(struct conf, balance), 0, 0, 0},
	{"balance", "home_threshold", U32(home_threshold), 0, 100000, 0},
	{"balance", "residency", U32(residency), 0, 86400, QUANTITY_SECONDS},
	{"balance", "hysteresis", U32(hysteresis), 0, 10000, QUANTITY_PERCENT},
	{"balance", "memory_reserve", U32(memory_reserve), 0, 16777216, QUANTITY_MIB},
	{"balance", "memory_guard", set_bool, offsetof(struct conf, memory_guard), 0, 0, 0},
	{"balance", "any_cpu", set_bool, offsetof(struct conf, any_cpu), 0, 0, 0},
	{"moves", "live", set_bool, offsetof(struct conf, live_moves), 0, 0, 0},
	{"moves", "bandwidth", U32(move_bandwidth), 0, 10000000, QUANTITY_MBIT},
	{"moves", "downtime", U32(move_downtime), 1, 60000, QUANTITY_MS},
	{"files", "sealed_trees", set_bool, offsetof(struct conf, sealed_trees), 0, 0, 0},
	{"files", "own_nfs", set_bool, offsetof(struct conf, own_nfs), 0, 0, 0},
	{"files", "kernel_fixes", set_bool, offsetof(struct conf, kernel_fixes), 0, 0, 0},
	{"network", "default", set_bool, offsetof(struct conf, own_networks), 0, 0, 0},
	{"network", "pool", set_pool, 0, 0, 0, 0},
	{"network", "agent_check", set_listen, offsetof(struct conf, agent_listen), 0, 0, 0},
	{"metrics", "listen", set_listen, offsetof(struct conf, metrics_listen), 0, 0, 0},
	{"log", "level", set_level, 0, 0, 0, 0},
};

/* Settings that are gone. Stored files may still have them, so they only draw a warning. */
static const struct {
	const char *section, *name;
} retired[] = {
	{"moves", "late_pages"},
	{"files", "change_log"},
	{"files", "guard_opens"},
};

#define KEYS ARRAY_SIZE(keys)
static_assert(KEYS <= KEYS_MAX, "reader.seen is too small");

/* ------------------------------------------------------------------ lines */

size_t conf_match_name(const char *typed, const char *name)
{
	size_t n;

	for (n = 0; name[n]; n++) {
		char c = (char)(typed[n] >= 'A' && typed[n] <= 'Z' ? typed[n] + 'a' - 'A'
								   : typed[n]);

		if (c != name[n] && !(c == '-' && name[n] == '_'))
			return 0;
	}
	return n;
}

static bool is_name(const char *typed, const char *name)
{
	size_t len = conf_match_name(typed, name);

	return len && !typed[len];
}

/* Formats the keys of @section, or all sections if it is NULL, as "NAME, NAME, …". */
static const char *list_names(const char *section, char *buf, size_t size)
{
	size_t n = 0;

	buf[0] = '\0';
	for (size_t i = 0; i < KEYS && n < size; i++) {
		if (section ? strcmp(keys[i].section, section) != 0
			    : i && !strcmp(keys[i].section, keys[i - 1].section))
			continue;
		n += (size_t)snprintf(buf + n, size - n, "%s%s", n ? ", " : "",
				      section ? keys[i].name : keys[i].section);
	}
	return buf;
}

static int unknown_key(const struct reader *r, const char *name)
{
	char list[256];

	for (size_t i = 0; i < KEYS; i++) {
		if (!is_name(name, keys[i].name))
			continue;
		if (!r->section)
			return conf_fail(r, "a [section] is needed before: %s (it belongs to [%s])",
					 name, keys[i].section);
		return conf_fail(r, "unknown key: %s in [%s] (it belongs to [%s])", name,
				 r->section, keys[i].section);
	}
	if (!r->section)
		return conf_fail(r, "a [section] is needed before: %s", name);
	return conf_fail(r, "unknown key: %s ([%s] has %s)", name, r->section,
			 list_names(r->section, list, sizeof(list)));
}

/*
 * Strips the quotes around a value and the comment after it. Returns NULL if other text follows the
 * closing quote.
 */
static char *bare_value(char *value)
{
	char *end = *value == '"' || *value == '\'' ? strchr(value + 1, *value) : NULL, *rest;

	if (end) {
		rest = end + 1 + strspn(end + 1, " ");
		*end = '\0';
		return *rest && !ini_is_comment(rest) ? NULL : value + 1;
	}
	for (char *p = value; *p; p++) {
		if (ini_is_comment(p) && (p == value || p[-1] == ' ')) {
			*p = '\0';
			break;
		}
	}
	return text_trim(value);
}

static int set_value(struct reader *r, const char *name, char *value)
{
	for (size_t i = 0; i < KEYS; i++) {
		if (!r->section || strcmp(r->section, keys[i].section) != 0 ||
		    !is_name(name, keys[i].name))
			continue;
		if (r->seen[i])
			return conf_fail(
				r,
				"this is set a second time: %s (first in line %u: remove one of "
				"them)",
				name, r->seen[i]);
		r->seen[i] = r->line;
		if (keys[i].set != set_allowed_users)
			value = bare_value(value);
		if (!value)
			return conf_fail(
				r, "unexpected text after the quotes: begin a comment with #");
		return keys[i].set(r, &keys[i], value);
	}
	for (size_t i = 0; r->section && i < ARRAY_SIZE(retired); i++) {
		if (!strcmp(r->section, retired[i].section) && is_name(name, retired[i].name)) {
			r->conf.retired |= 1u << i;
			return 0;
		}
	}
	return unknown_key(r, name);
}

static int start_section(struct reader *r, const char *name, const char *rest)
{
	char list[256];

	if (*rest && !ini_is_comment(rest))
		return conf_fail(
			r, "unexpected text after the section: %s (give it a line of its own)",
			rest);
	r->section = NULL;
	for (size_t i = 0; i < KEYS && !r->section; i++)
		if (is_name(name, keys[i].section))
			r->section = keys[i].section;
	if (!r->section)
		return conf_fail(r, "unknown section: %s (there are %s)", name,
				 list_names(NULL, list, sizeof(list)));
	return 0;
}

static int read_line(struct reader *r, char *text)
{
	const struct ini_line line = ini_split(text);

	if (line.kind == INI_NOTHING)
		return 0;
	if (line.kind == INI_OPEN_SECTION)
		return conf_fail(r, "neither [section] nor key = value: the ] is missing");
	if (line.kind == INI_NO_VALUE)
		return conf_fail(r, "neither [section] nor key = value: %s", line.name);
	if (line.kind == INI_SECTION)
		return start_section(r, line.name, text_trim(line.rest));
	return set_value(r, line.name, text_trim(line.rest));
}

void conf_init(struct conf *c)
{
	const long cpus = sysconf(_SC_NPROCESSORS_ONLN);

	*c = (struct conf){
		.port = CONF_PORT,
		.guests_max = conf_default_guests(cpus > 0 ? (uint32_t)cpus : 1),
		.guest_classes = 0xff,
		.balance = true,
		.home_threshold = 50,
		.residency = CONF_DEFAULT,
		.hysteresis = CONF_DEFAULT,
		.mesh = 16,
		.grace = 120,
		.memory_guard = true,
		.live_moves = true,
		.sealed_trees = true,
		.move_downtime = 30,
		.pool = {10u << 24 | 213u << 16, 16},
		.log_level = 6,
		.map_path = CONF_MAP,
		.key_path = CONF_KEY,
	};
}

int conf_load(struct conf *c, const char *path, struct err *e)
{
	_cleanup_free_ char *text = NULL;
	struct reader r = {.path = path, .e = e};
	char *rest, *line;
	int err;

	err = text_read(path, FILE_SIZE_MAX, &text, e);
	if (err < 0)
		return err;
	conf_init(&r.conf);
	for (rest = text; (line = strsep(&rest, "\n"));) {
		r.line++;
		err = read_line(&r, line);
		if (err < 0)
			return err;
	}
	/* [node] port may stand after the seeds. */
	for (uint32_t i = 0; i < r.conf.seed_count; i++)
		if (!r.conf.seeds[i].port)
			r.conf.seeds[i].port = r.conf.port;
	*c = r.conf;
	return 0;
}

void conf_warn_of_retired(const struct conf *c, const char *path, struct err *warning)
{
	char list[256];
	size_t n = 0;

	for (size_t i = 0; i < ARRAY_SIZE(retired) && n < sizeof(list); i++)
		if (c->retired & 1u << i)
			n += (size_t)snprintf(list + n, sizeof(list) - n, "%s%s", n ? ", " : "",
					      retired[i].name);
	if (n)
		err_set(warning, 0, "%s: remove what has no effect any more: %s", path, list);
}
