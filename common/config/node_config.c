/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Loads mosixd.conf, mosix.map, exports and the cluster key, and finds this machine in the map; see
 * node_config.h.
 */
#include "common/config/node_config.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/config/hosts.h"
#include "common/fd.h"
#include "common/net/own_address.h"

static struct err *next_problem(struct node_config *c)
{
	return &c->problems[c->problem_count];
}

/* ------------------------------------------------------------------ which node this is */

struct search {
	const struct map *map;
	const struct map_node *found;
};

/* Looks up one of this machine's addresses in the map. If several match, the lowest number wins. */
static bool match_own_address(void *arg, struct in_addr addr)
{
	struct search *s = arg;

	for (uint32_t i = 0; i < s->map->count; i++) {
		const struct map_node *n = &s->map->nodes[i];

		if (n->addr.s_addr != addr.s_addr)
			continue;
		if (!s->found || n->number < s->found->number)
			s->found = n;
		break;
	}
	return true;
}

static int find_own_node(const struct node_config *c, const struct map_node **ret, struct err *e)
{
	struct search s = {.map = &c->map};
	int r;

	if (c->conf.node) {
		*ret = map_by_number(&c->map, c->conf.node);
		return 0;
	}
	r = own_address_each(match_own_address, &s);
	if (r < 0)
		return err_sys(e, r, "cannot list this machine's addresses");
	for (uint32_t i = 0; i < c->map.count && !s.found; i++)
		if (c->map.nodes[i].here)
			s.found = &c->map.nodes[i];
	*ret = s.found;
	return 0;
}

struct in_addr node_config_guess_address(const struct map *m)
{
	struct in_addr a = {0};

	for (uint32_t i = 0; i < m->count && !a.s_addr; i++)
		if (!m->nodes[i].here && !address_is_loopback(m->nodes[i].addr))
			a = own_address_towards(m->nodes[i].addr);
	return a.s_addr ? a : own_address_first();
}

static int choose_own_node(struct node_config *c, struct err *e)
{
	const struct map_node *n = NULL;
	int r = find_own_node(c, &n, e);

	if (r < 0)
		return r;
	if (n) {
		struct map_node *own = &c->map.nodes[n - c->map.nodes];
		struct in_addr a = n->here ? node_config_guess_address(&c->map) : n->addr;

		if (a.s_addr)
			own->addr = a;
		c->own = *own;
		return 0;
	}
	if (c->conf.seed_count)
		return 0;
	if (c->conf.node)
		return err_set(e, -ENOENT,
			       "%s: node %u, this machine, is not in the map: add it, or change "
			       "[node] number in " CONF_FILE,
			       c->conf.map_path, c->conf.node);
	return err_set(e, -ENOENT,
		       "%s: none of this machine's addresses is in the map: add it, or set "
		       "[node] number or [cluster] seeds in " CONF_FILE,
		       c->conf.map_path);
}

/* ------------------------------------------------------------------ the files */

/* The default file may be missing, but a file that was named explicitly must exist. */
static int load_conf(struct node_config *c, const char *path, struct err *e)
{
	int r;

	conf_init(&c->conf);
	r = conf_load(&c->conf, path, e);
	c->conf_exists = r >= 0;
	if (r == -ENOENT && !strcmp(path, CONF_FILE))
		r = 0;
	c->conf_good = r >= 0;
	return r;
}

/*
 * The default map may be missing if there are seeds, but a map that was named explicitly must
 * exist.
 */
static int load_map(struct node_config *c, struct err *e)
{
	bool named = strcmp(c->conf.map_path, CONF_MAP) != 0;
	int r = map_load(&c->map, c->conf.map_path, e);

	c->map_good = r >= 0;
	if (r != -ENOENT)
		return r;
	if (c->conf.seed_count && !named)
		return 0;
	return err_set(e, r,
		       "cannot read the map %s: No such file or directory; write it (see "
		       "mosix.map(5)) or copy it from another node%s",
		       c->conf.map_path, named ? "" : ", or set [cluster] seeds in " CONF_FILE);
}

static bool has_symbolic_link(const char *path)
{
	_cleanup_fd_ int fd = open_resolved(AT_FDCWD, path, O_PATH, RESOLVE_NO_SYMLINKS);

	return fd == -ELOOP;
}

/* Jobs ignore such a tree. It is no error, because the directory may appear later. */
static void find_ignored_tree(const struct conf *c, const char *path, struct err *warning)
{
	for (uint32_t i = 0; i < c->same_count; i++) {
		_cleanup_fd_ int fd = open_resolved(AT_FDCWD, c->same_trees[i],
						    O_PATH | O_DIRECTORY, RESOLVE_NO_SYMLINKS);

		if (fd != -ENOENT && fd != -ENOTDIR && fd != -ELOOP)
			continue;
		err_set(warning, 0, "%s: same_trees has no effect for %s: %s", path,
			c->same_trees[i],
			fd == -ELOOP ? "it has a symbolic link in it; use the path that 'realpath' "
				       "prints"
				     : "there is no such directory");
		return;
	}
}

static int load_key(struct node_config *c, struct err *e)
{
	int r = key_load(c->conf.key_path, c->key, e);

	c->key_good = r >= 0;
	return r;
}

/*
 * Rejects paths with symbolic links: the server compares the exports with paths from the kernel,
 * which never contain any.
 */
static int load_exports(struct node_config *c, struct err *e)
{
	const int r = exports_load(&c->exports, CONF_EXPORTS, &c->map, e);

	for (size_t i = 0; r == 0 && i < c->exports.count; i++) {
		const char *path = c->exports.list[i].path;

		if (has_symbolic_link(path))
			return err_set(e, -ELOOP,
				       CONF_EXPORTS ": %s has a symbolic link in it: use the path "
						    "that 'realpath' prints",
				       path);
	}
	exports_warn_of_missing(&c->exports, &c->warnings[WARNING_OF_EXPORTS]);
	return r;
}

/* Counts a failure, and keeps the first error in *@first. Returns true if @r is a success. */
static bool record_result(struct node_config *c, int r, int *first)
{
	if (r >= 0)
		return true;
	c->problem_count++;
	*first = *first < 0 ? *first : r;
	return false;
}

int node_config_load(struct node_config *c, const char *path)
{
	int first = 0;
	bool map;

	*c = (struct node_config){0};
	/* mosixd.conf holds the paths of the other files, so an error in it ends the check. */
	if (!record_result(c, load_conf(c, path, next_problem(c)), &first))
		return first;
	conf_warn_of_retired(&c->conf, path, &c->warnings[WARNING_OF_RETIRED]);
	find_ignored_tree(&c->conf, path, &c->warnings[WARNING_OF_TREES]);
	map = record_result(c, load_map(c, next_problem(c)), &first);
	(void)record_result(c, load_key(c, next_problem(c)), &first);
	if (map) {
		(void)record_result(c, choose_own_node(c, next_problem(c)), &first);
		(void)record_result(c, load_exports(c, next_problem(c)), &first);
	}
	return first;
}

void node_config_done(struct node_config *c)
{
	map_done(&c->map);
	exports_done(&c->exports);
	explicit_bzero(c, sizeof(*c));
}
