/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Loads and reloads the daemon's configuration, and derives its keys (config.h). Refuses a reload
 * that would change the node's number or port.
 */
#include "daemon/base/config.h"

#include <errno.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/config/node_config.h"
#include "common/log.h"
#include "common/protocol.h"
#include "daemon/base/storage/disk_task.h"

void config_done(struct config *c)
{
	map_done(&c->map);
	exports_done(&c->exports);
	explicit_bzero(c, sizeof(*c));
}

static int derive_keys(struct config *c, const uint8_t key[KEY_SIZE], struct err *e)
{
	int r;

	r = key_derive(key, "peer", c->peer_key);
	if (r == 0)
		r = key_derive(key, "mfs", c->mfs_key);
	if (r == 0)
		r = key_derive(key, PROTOCOL_RELAY_LABEL, c->relay_key);
	if (r == 0)
		r = key_derive(key, "gossip", c->gossip_key);
	if (r == 0)
		r = key_derive(key, "checkpoint", c->checkpoint_key);
	return r < 0 ? err_sys(e, r, "%s: cannot derive keys", c->conf.key_path) : 0;
}

static struct {
	const char *path;
	struct node_config files;
	int result;
} reading;

static int read_files(void *unused)
{
	node_config_done(&reading.files); /* of a run that has ended too late */
	reading.result = node_config_load(&reading.files, reading.path);
	return 0;
}

/* Takes what read_files() has found. c->self stays 0 if the map does not list this node. */
static int take_files(struct config *c, struct err *e)
{
	_cleanup_(node_config_done) struct node_config files = reading.files;
	const int r = reading.result;

	explicit_bzero(&reading.files, sizeof(reading.files));
	if (r < 0)
		return err_set(e, r, "%s", files.problems[0].text);
	for (size_t i = 0; i < CONFIG_WARNINGS; i++)
		if (*files.warnings[i].text)
			log_warn("%s", files.warnings[i].text);
	c->conf = files.conf;
	c->own_node = files.own;
	c->self = files.own.number;
	c->in_map = c->self != 0;
	c->number_fixed = c->in_map || c->conf.node;
	c->map = files.map;
	files.map = (struct map){0};
	c->exports = files.exports;
	files.exports = (struct exports){0};
	return derive_keys(c, files.key, e);
}

int config_load(struct config *ret, const char *path, struct err *e)
{
	struct config c = {0};
	int r;

	reading.path = path;
	(void)read_files(NULL);
	r = take_files(&c, e);
	if (r < 0) {
		config_done(&c);
		return r;
	}
	*ret = c;
	return 0;
}

/* ------------------------------------------------------------------ reload */

/* Keeps the number of a node that joined through a seed, unless the new map assigns it. */
static int keep_joined_number(struct config *c, const struct config *old, struct err *e)
{
	if (old->in_map)
		return err_set(e, -EINVAL,
			       "%s no longer names this machine, which was node %u: stop its jobs "
			       "and restart mosixd to have it join by a seed with another number",
			       c->conf.map_path, old->self);
	c->own_node = old->own_node;
	c->self = c->own_node.number = c->conf.node ? c->conf.node : old->self;
	if (!map_by_number(&c->map, c->self))
		return 0;
	return err_set(e, -EEXIST,
		       "%s gives number %u, which this machine has, to another one: choose another "
		       "number there, or stop this machine's jobs and restart mosixd",
		       c->conf.map_path, c->self);
}

static int check_reloadable(const struct config *old, const struct config *new, struct err *e)
{
	if (old->self != new->self)
		return err_set(e, -EINVAL,
			       "This node would become number %u instead of %u; that takes a "
			       "restart of all its jobs: stop them and restart mosixd",
			       new->self, old->self);
	if (old->conf.port != new->conf.port)
		return err_set(e, -EINVAL,
			       "The port would change from %u to %u; that takes effect only when "
			       "mosixd is restarted",
			       old->conf.port, new->conf.port);
	return 0;
}

int config_reload(struct config *ret, const struct config *old, const char *path, struct err *e)
{
	static struct disk_task reader = {.work = read_files};
	struct config c = {0};
	int r;

	if (disk_task_is_idle(&reader))
		reading.path = path;
	/* The map or the key may lie on a file server. */
	r = disk_task_call(&reader);
	if (r < 0)
		return err_sys(e, r, "Cannot read %s and the files that it names", path);
	r = take_files(&c, e);
	if (r == 0 && !c.in_map)
		r = keep_joined_number(&c, old, e);
	if (r == 0)
		r = check_reloadable(old, &c, e);
	if (r < 0) {
		config_done(&c);
		return r;
	}
	*ret = c;
	return 0;
}
