/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Creates and destroys the parts of mosixd in dependency order. On the way it gets a node number
 * from the seeds if necessary, and recovers the jobs and copies of an earlier daemon. Also reloads
 * the configuration, including a new cluster key, and replaces outdated helpers. A new part is
 * added here: to parts[], mosixd_new() and mosixd_free().
 */
#include "daemon/lifecycle.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/array.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/system/launch.h"
#include "daemon/accounts/accounts.h"
#include "daemon/api/control_socket.h"
#include "daemon/api/load_history.h"
#include "daemon/api/metrics.h"
#include "daemon/api/requests.h"
#include "daemon/balance/admin_commands.h"
#include "daemon/balance/balancer.h"
#include "daemon/base/admission.h"
#include "daemon/base/jobs_cgroup.h"
#include "daemon/base/kernel_limits.h"
#include "daemon/base/replacement.h"
#include "daemon/base/service_manager.h"
#include "daemon/base/storage/journal.h"
#include "daemon/base/storage/state_file.h"
#include "daemon/base/user_cgroup.h"
#include "daemon/cluster/criu_watch.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/cluster/former_nodes.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/gpu_watch.h"
#include "daemon/cluster/identity.h"
#include "daemon/cluster/link_room.h"
#include "daemon/cluster/listener.h"
#include "daemon/cluster/node_info.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/pending_requests.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/guest_pool.h"
#include "daemon/copies/mount_news.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/startup.h"
#include "daemon/home/ways.h"
#include "daemon/memory/guard.h"
#include "daemon/memory/subscriptions.h"
#include "daemon/mfs/mfs.h"
#include "daemon/moves/move.h"
#include "daemon/network/network.h"
#include "daemon/queue/queue.h"
#include "daemon/reload_command.h"
#include "daemon/sample/sample.h"
#include "daemon/shutdown.h"
#include "daemon/tunnels/forwarded_ports.h"
#include "daemon/tunnels/tunnel.h"

static const struct subscriptions *const parts[] = {
	&sample_subscriptions, &copies_subscriptions,   &mfs_subscriptions,
	&home_subscriptions,   &parking_subscriptions,  &tunnels_subscriptions,
	&moves_subscriptions,  &balance_subscriptions,  &memory_subscriptions,
	&queue_subscriptions,  &accounts_subscriptions, &network_subscriptions,
	&api_subscriptions,
};

/* Gets a node number from the seeds if the map does not list this node. Blocks for up to 3 s. */
static int join_by_seeds(struct config *c, struct err *e)
{
	struct map_node *own = &c->own_node;
	int r;

	/* If the host name is not a valid node name, the node is known by its number. */
	if (gethostname(own->name, sizeof(own->name) - 1) < 0 || map_name_problem(own->name))
		own->name[0] = '\0';
	r = gossip_join(c, &own->number, &own->addr, e);
	c->self = own->number;
	return r;
}

static int read_node_info(struct mosixd *d, struct err *e)
{
	const struct map_node *self = &d->config.own_node;
	int r;

	criu_watch_start(d);
	r = node_info_read(&d->own_info, self->number, self->name, e);
	if (r < 0)
		return r;
	gpu_watch_start(d);
	if (d->own_info->criu_problem)
		log_warn("Jobs cannot move to or from this node: %s", d->own_info->criu_problem);
	return 0;
}

static int tables_new(struct mosixd *d, struct err *e)
{
	int r;

	r = loopback_new(d);
	if (r == 0)
		r = pending_requests_new(d);
	if (r < 0)
		return err_sys(e, r, "Cannot start");
	former_nodes_load(d);
	r = nodes_sync(d);
	return r < 0 ? err_sys(e, r, "Cannot start") : 0;
}

/* Recovers the jobs and copies of an earlier daemon. Must run before any socket is served. */
static int recover_state(struct mosixd *d, struct err *e)
{
	int r;

	r = journal_init();
	if (r < 0)
		return err_sys(e, r, "Cannot create the journal's directories");
	r = state_directory_init(e);
	if (r == 0)
		r = jobs_new(d, e);
	if (r == 0)
		r = copies_new(d, e);
	if (r == 0)
		r = accounts_new(d, e);
	if (r < 0)
		return r;
	jobs_recover(d);
	copies_check_all_known(d);
	return 0;
}

int mosixd_new(struct mosixd *d, struct err *e)
{
	int r;

	kernel_limits_raise();
	launch_prepare();
	d->started_usec = clock_usec();
	d->parts = (struct parts){parts, ARRAY_SIZE(parts)};
	counters_init(&d->counters);
	r = copies_check_protocol(e);
	if (r == 0)
		r = config_load(&d->config, d->config_path, e);
	if (r == 0 && !d->config.in_map)
		r = join_by_seeds(&d->config, e);
	if (r < 0)
		return r;
	log_level = (int)d->config.conf.log_level;
	r = cgroups_init(d, e);
	if (r == 0)
		r = read_node_info(d, e);
	if (r == 0)
		r = sample_new(d, e);
	if (r == 0)
		r = tables_new(d, e);
	if (r == 0)
		r = admin_new(d, e);
	if (r == 0)
		r = recover_state(d, e);
	if (r == 0)
		r = balancer_new(d, e);
	if (r == 0)
		r = memory_guard_new(d, e);
	if (r == 0)
		r = mfs_new(d, e);
	if (r == 0)
		r = network_new(d, e);
	if (r == 0)
		r = guest_pool_new(d, e);
	if (r == 0)
		r = listener_new(d, e);
	if (r == 0)
		r = gossip_io_new(d, e);
	if (r == 0)
		r = queue_new(d, e);
	if (r == 0)
		r = control_socket_new(d, e);
	if (r == 0)
		r = reload_new(d, e);
	if (r == 0)
		r = shutdown_listen(d, e);
	if (r == 0)
		metrics_listen(d);
	return r;
}

void mosixd_free(struct mosixd *d)
{
	state_files_flush();
	d->stopping = true;
	listener_free(d);
	reload_free(d);
	gossip_io_free(d);
	control_socket_free(d);
	network_free(d);
	mfs_free(d);
	moves_free(d);
	tunnels_free(d);
	accounts_free(d);
	jobs_free(d);
	admission_free();
	ways_free();
	queue_free();
	copies_free(d);
	memory_guard_free(d);
	jobs_cgroup_done();
	guest_pool_free(d);
	mount_news_free(d);
	link_room_free(d);
	nodes_free(d);
	pending_requests_free(d);
	admin_free(d);
	balancer_free(d);
	loopback_free(d);
	sample_free(d);
	metrics_free(d);
	load_history_free();
	criu_watch_stop(d);
	gpu_watch_stop(d);
	msg_free(d->own_info);
	config_done(&d->config);
}

/*
 * Switches to the cluster key in @c and drops all links, so that they reconnect with it. Returns 1
 * if the key has changed, 0 if not, or a negative errno.
 */
static int apply_cluster_key(struct mosixd *d, const struct config *c, struct err *e)
{
	int r;

	if (!memcmp(c->gossip_key, d->config.gossip_key, KEY_SIZE))
		return 0;
	r = gossip_io_rekey(d, c->gossip_key);
	if (r < 0)
		return err_sys(e, r, "Cannot apply the new cluster key");
	nodes_unlink(d, "the cluster key has changed");
	return 1;
}

static int reload_config(struct mosixd *d, struct err *e)
{
	struct config c;
	int r;

	r = config_reload(&c, &d->config, d->config_path, e);
	if (r < 0)
		return r;
	r = apply_cluster_key(d, &c, e);
	if (r < 0) {
		config_done(&c);
		return r;
	}
	if (r > 0)
		log_info("The cluster key has changed: reconnecting to the other nodes");
	config_done(&d->config);
	d->config = c;
	log_level = (int)c.conf.log_level;
	r = nodes_sync(d);
	if (r < 0)
		return err_sys(e, r, "Cannot apply the whole map");
	admission_reload();
	mfs_reload(d);
	network_reload(d);
	metrics_listen(d);
	balancer_reload(d);
	r = user_cgroups_update(d, e);
	return r < 0 ? err_wrap(e, r, "Running jobs keep a former limit; all else applies") : 0;
}

int mosixd_reload(struct mosixd *d, struct err *e)
{
	char status[ERR_MAX + 64] = "";
	int r;

	notify_reloading();
	r = reload_config(d, e);
	replacements_hurry();
	guest_pool_renew(d);
	criu_watch_ask_again();
	gpu_watch_look_again();
	if (r < 0)
		snprintf(status, sizeof(status), "The configuration was not reloaded: %s", e->text);
	if (r < 0)
		log_err("%s", status);
	else
		log_info("The configuration was reloaded: %u nodes", d->config.map.count);
	notify_status(status);
	notify_ready();
	return r;
}
