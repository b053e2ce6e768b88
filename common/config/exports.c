/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses the PATH NODES ACCESS lines of /etc/mosix/exports and finds the line that applies to a
 * path; see exports.h.
 */
#include "common/config/exports.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/text_file.h"
#include "common/files/mount_point.h"
#include "common/number.h"

#define FILE_SIZE_MAX (256u << 10)
#define NODE_LAST 65535u

struct parser {
	const char *file;
	unsigned int line;
	const struct map *map;
	struct err *e;
};

void exports_done(struct exports *all)
{
	for (size_t i = 0; i < all->count; i++) {
		free(all->list[i].path);
		free(all->list[i].nodes);
	}
	free(all->list);
	*all = (struct exports){0};
}

int exports_add(struct exports *all, const struct export *x)
{
	struct export *copy;

	if (ARRAY_RESERVE(all->list, ARRAY_NO_CAPACITY, all->count + 1) < 0)
		return -ENOMEM;
	copy = &all->list[all->count];
	*copy = (struct export){strdup(x->path), calloc(x->node_words + 1, sizeof(*x->nodes)),
				x->node_words, x->access};
	if (!copy->path || !copy->nodes) {
		free(copy->path);
		free(copy->nodes);
		return -ENOMEM;
	}
	for (size_t i = 0; i < x->node_words; i++)
		copy->nodes[i] = x->nodes[i];
	all->count++;
	return 0;
}

bool exports_are_equal(const struct exports *a, const struct exports *b)
{
	bool equal = a->count == b->count;

	for (size_t i = 0; equal && i < a->count; i++) {
		const struct export *x = &a->list[i], *y = &b->list[i];

		equal = strcmp(x->path, y->path) == 0 && x->access == y->access &&
			x->node_words == y->node_words &&
			memcmp(x->nodes, y->nodes, x->node_words * sizeof(*x->nodes)) == 0;
	}
	return equal;
}

/* ------------------------------------------------------------------ reading */

static int exports_fail(const struct parser *p, const char *word, const char *problem)
{
	return err_set(p->e, -EINVAL, "%s:%u: %.200s: %s", p->file, p->line, word, problem);
}

/*
 * Splits off the next word, which may contain blanks if it is in double quotes. Returns NULL at the
 * end of the line or at a comment.
 */
static char *exports_word(char **text)
{
	char *word = *text + strspn(*text, " ");
	const bool quoted = *word == '"' && strchr(word + 1, '"');

	if (!*word || *word == '#')
		return NULL;
	word += quoted;
	*text = word + strcspn(word, quoted ? "\"" : " ");
	if (**text)
		*(*text)++ = '\0';
	return word;
}

/* Like exports_word(), for a list that may have blanks after its commas. */
static char *exports_list(char **text)
{
	for (char *at = *text + strspn(*text, " "); *at && *at != ' '; at++) {
		const char *next = at + 1 + strspn(at + 1, " ");

		if (*at == ',')
			memmove(at + 1, next, strlen(next) + 1);
	}
	return exports_word(text);
}

/* Does not ask the server of a network file system for attributes, and mounts nothing. */
static bool is_missing(const char *path)
{
	struct statx st;

	return statx(AT_FDCWD, path, AT_NO_AUTOMOUNT | AT_SYMLINK_NOFOLLOW | AT_STATX_DONT_SYNC,
		     STATX_TYPE, &st) < 0 &&
	       (errno == ENOENT || errno == ENOTDIR);
}

/* Removes a last component of asterisks: a line covers all that is below its path anyway. */
static void remove_last_wildcard(char *path)
{
	char *last = strrchr(path, '/');

	if (last[1] && !last[1 + strspn(last + 1, "*")])
		last[last == path] = '\0';
}

/* Validates @path, and removes its doubled and trailing slashes in place. */
static int exports_parse_path(const struct parser *p, char *path)
{
	size_t len = 0;

	if (*path != '/' || strlen(path) >= PATH_MAX)
		return exports_fail(p, path, "the line must begin with an absolute path");
	for (const char *at = path; *at; at++) {
		if (*at != '/' || (at[1] && at[1] != '/') || (!len && !at[1]))
			path[len++] = *at;
	}
	path[len] = '\0';
	for (const char *at = path; (at = strstr(at, "/.")); at++) {
		const char *end = at + 2 + (at[2] == '.');

		if (!*end || *end == '/')
			return exports_fail(p, path, "write the path without . and ..");
	}
	remove_last_wildcard(path);
	return 0;
}

static bool exports_parse_range(const char *text, uint32_t ret[2])
{
	uint64_t first, last;

	if (!number_parse_range(text, NODE_LAST, &first, &last) || !last)
		return false;
	ret[0] = first ? (uint32_t)first : 1;
	ret[1] = (uint32_t)last;
	return true;
}

static int exports_parse_nodes(const struct parser *p, char *text, struct export *x)
{
	for (const char *word; (word = strsep(&text, ",")); x->node_words += 2) {
		uint32_t *range = &x->nodes[x->node_words];
		const struct map_node *n = map_by_text(p->map, word);

		if (x->node_words == 2 * EXPORT_RANGES_MAX)
			return exports_fail(p, word,
					    "a line can name 128 nodes or ranges; use more lines");
		if (strcmp(word, "*") == 0 || strcasecmp(word, "all") == 0) {
			range[0] = 1;
			range[1] = NODE_LAST;
		} else if (n) {
			range[0] = range[1] = n->number;
		} else if (!exports_parse_range(word, range)) {
			return exports_fail(p, word,
					    "no such node in the map; write its number, FIRST-LAST "
					    "or *, with commas between them");
		}
	}
	return 0;
}

static int exports_parse_access(const struct parser *p, const char *word, enum export_access *ret)
{
	static const char *const names[] = {
		[EXPORT_NONE] = "none", [EXPORT_READ] = "ro", [EXPORT_WRITE] = "rw"};

	for (*ret = EXPORT_NONE; *ret <= EXPORT_WRITE; (*ret)++) {
		if (strcasecmp(word, names[*ret]) == 0)
			return 0;
	}
	return exports_fail(p, word, "the third column must be rw, ro or none");
}

static int exports_parse_line(const struct parser *p, char *line, struct exports *all)
{
	uint32_t ranges[2 * EXPORT_RANGES_MAX];
	struct export x = {.path = exports_word(&line), .nodes = ranges};
	char *nodes = exports_list(&line), *access = exports_word(&line);
	int r;

	if (!x.path)
		return 0;
	if (!nodes || !access || exports_word(&line))
		return exports_fail(
			p, x.path,
			"a line needs three columns, as in '/data n2,n3 ro'; put a path "
			"with blanks in double quotes");
	if (all->count == EXPORTS_MAX)
		return exports_fail(p, x.path, "the file may have at most 256 lines");
	r = exports_parse_path(p, x.path);
	if (r == 0)
		r = exports_parse_nodes(p, nodes, &x);
	if (r == 0)
		r = exports_parse_access(p, access, &x.access);
	if (r == 0 && exports_add(all, &x) < 0)
		r = err_set(p->e, -ENOMEM, "cannot read %s: out of memory", p->file);
	return r;
}

int exports_load(struct exports *ret, const char *path, const struct map *map, struct err *e)
{
	struct parser p = {.file = path, .map = map, .e = e};
	_cleanup_free_ char *text = NULL;
	int r = text_read(path, FILE_SIZE_MAX, &text, e);

	*ret = (struct exports){0};
	if (r == -ENOENT)
		return 0;
	for (char *rest = text, *line; r >= 0 && (line = strsep(&rest, "\n"));) {
		p.line++;
		r = exports_parse_line(&p, line, ret);
	}
	if (r < 0)
		exports_done(ret);
	return r;
}

void exports_warn_of_missing(const struct exports *all, struct err *warning)
{
	const char *first = NULL;
	size_t others = 0;

	for (size_t i = 0; i < all->count; i++) {
		const char *path = all->list[i].path;

		if (!is_missing(path))
			continue;
		if (!first)
			first = path;
		others += strcmp(path, first) != 0;
	}
	if (first && strpbrk(first, "*?[{"))
		err_set(warning, 0,
			"%s: %.200s has no effect, because wildcards are not supported: write a "
			"line for each directory%s",
			CONF_EXPORTS, first, others ? ", and check the later lines" : "");
	else if (first)
		err_set(warning, 0,
			"%s: %.200s does not exist, so its line has no effect: check the "
			"spelling%s",
			CONF_EXPORTS, first, others ? ", also of the later lines" : "");
}

/* ------------------------------------------------------------------ lookup */

/* A node that does not know its number yet, and sends 0, is one of "all". */
static bool export_has_node(const struct export *x, uint32_t node)
{
	for (size_t i = 0; i + 1 < x->node_words; i += 2) {
		const uint32_t first = x->nodes[i], last = x->nodes[i + 1];

		if ((first <= node && node <= last) || (first == 1 && last == NODE_LAST))
			return true;
	}
	return false;
}

enum export_access exports_access(const struct exports *all, uint32_t node, const char *path)
{
	const struct export *best = NULL;

	for (size_t i = 0; i < all->count; i++) {
		const struct export *x = &all->list[i];

		if (export_has_node(x, node) && path_is_within(path, x->path) &&
		    (!best || strlen(x->path) >= strlen(best->path)))
			best = x;
	}
	return best ? best->access : EXPORT_WRITE;
}

bool exports_has_access_below(const struct exports *all, uint32_t node, const char *path,
			      enum export_access least)
{
	for (size_t i = 0; i < all->count; i++) {
		const struct export *x = &all->list[i];

		if (export_has_node(x, node) && path_is_within(x->path, path) &&
		    exports_access(all, node, x->path) >= least)
			return true;
	}
	return false;
}

bool exports_are_uniform(const struct exports *all, uint32_t node, const char *path)
{
	const enum export_access access = exports_access(all, node, path);

	for (size_t i = 0; i < all->count; i++) {
		const char *below = all->list[i].path;

		if (path_is_within(below, path) && exports_access(all, node, below) != access)
			return false;
	}
	return true;
}

bool exports_restrict_tree(const struct exports *all, uint32_t node, const char *path)
{
	return exports_access(all, node, path) != EXPORT_WRITE ||
	       !exports_are_uniform(all, node, path);
}
