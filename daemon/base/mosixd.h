/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state that all parts of mosixd share. The daemon runs one event loop in one thread. Each part
 * keeps its private state behind a pointer here and offers its functions in its own header.
 */
#ifndef MOSIX_DAEMON_BASE_MOSIXD_H
#define MOSIX_DAEMON_BASE_MOSIXD_H

#include <ev.h>
#include <stdint.h>

#include "common/clock.h"
#include "daemon/base/admin_state.h"
#include "daemon/base/cgroups.h"
#include "daemon/base/clients.h"
#include "daemon/base/config.h"
#include "daemon/base/counters.h"
#include "daemon/base/events.h"
#include "daemon/base/watchers.h"
#include "proto/mosix.pb-c.h"

struct balancer;
struct evacuations;
struct forwarded_ports;
struct gossip_io;
struct copies;
struct job_store;
struct jobs;
struct listener;
struct loopback;
struct local_socket;
struct mfs;
struct move;
struct network;
struct node;
struct peer;
struct pending_requests;
struct sample;
struct tunnel;
struct pending_barrier;
struct guest_pool;

struct mosixd {
	struct ev_loop *loop;
	const char *config_path;
	struct config config;
	Mosix__NodeInfo *own_info; /* of this node */
	int64_t started_usec;      /* by clock_usec() */
	bool was_running;          /* an earlier daemon may have left processes here */
	bool must_restart;         /* exiting in order to restart with another number or address */
	bool full_mesh;            /* every node links to every other (cluster/links.h) */
	bool stopping;             /* shutting down: do not report what ends now */
	/* The path of the delegated cgroup subtree, which contains main and guests. */
	char cgroup[CGROUP_PATH_MAX];

	struct parts parts;
	struct admin_state admin;
	struct clients clients;
	struct counters counters;

	struct node *nodes;
	struct peer *waiting_peers; /* links that are not up yet */
	struct gossip_io *gossip;
	struct loopback *loopback;
	struct listener *listener;
	struct local_socket *control_socket;
	struct local_socket *reload_socket;
	struct copies *copies;
	struct guest_pool *guest_pool;
	struct jobs *jobs;
	struct job_store *job_store;
	struct forwarded_ports *forwarded_ports;
	struct tunnel *tunnels;
	struct move *moves;
	struct pending_requests *pending_requests;
	struct sample *sample;
	struct balancer *balancer;
	struct evacuations *evacuations;
	struct memory_guard *memory_guard;
	struct park_request *park_requests;
	struct mfs *mfs;
	struct pending_barrier *barriers;
	struct Mosix__TreeSurvey *tree_survey; /* mfs/sealed_trees.h; NULL: none yet */
	struct network *network;
};

#endif
