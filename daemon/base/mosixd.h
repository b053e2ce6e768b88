/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon: what its parts share. One thread, one loop; every part keeps its own state behind
 * a pointer here and is reached through its own header.
 */
#ifndef MOSIX_DAEMON_BASE_MOSIXD_H
#define MOSIX_DAEMON_BASE_MOSIXD_H

#include "common/clock.h"
#include "daemon/base/admin_state.h"
#include "daemon/base/cgroups.h"
#include "daemon/base/clients.h"
#include "daemon/base/config.h"
#include "daemon/base/counters.h"
#include "daemon/base/events.h"
#include "proto/mosix.pb-c.h"
#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

struct balancer;
struct control;
struct controls;
struct gossip_io;
struct guests;
struct job_store;
struct jobs;
struct listener;
struct local;
struct local_socket;
struct metrics_http;
struct mfs;
struct moves;
struct nodes;
struct peer;
struct pending_requests;
struct sample;
struct settle;
struct spare;

struct mosixd {
	struct ev_loop *loop;
	const char *config_path;
	struct config config;
	Mosix__NodeInfo *info; /* of this node */
	int64_t started_usec;  /* by clock_usec() */
	bool was_running;      /* an earlier daemon may have left processes here */
	bool restart;          /* it ends to be started again, with another number */
	bool mesh;             /* so few nodes that all have links to all: daemon/cluster/links.h */
	bool stopping;         /* what happens now is no news to anybody */
	/* The delegated subtree, in which main, guests and jobs/ are. */
	char cgroup[CGROUP_PATH_MAX];      /* in the file system */
	char cgroup_name[CGROUP_PATH_MAX]; /* as /proc/PID/cgroup has it */

	struct parts parts;
	struct admin_state admin;
	struct clients clients;
	struct counters counters;

	struct nodes *nodes;
	struct peer *waiting_peers; /* links that are not up yet */
	struct gossip_io *gossip;
	struct local *local;
	struct listener *listener;
	struct control *control;
	struct local_socket *reload;
	struct guests *guests;
	struct spare *spare;
	struct jobs *jobs;
	struct job_store *job_store;
	struct moves *moves;
	struct pending_requests *pending;
	struct sample *sample;
	struct balancer *balancer;
	struct controls *controls;
	struct mfs *mfs;
	struct settle *settling;
	struct metrics_http *metrics_http;
};

#endif
