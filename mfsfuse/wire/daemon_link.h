/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The connection from mosix-mfs and mosix-mfsd to the daemon. It starts on the inherited descriptor
 * 3. If the daemon goes away, the link keeps reconnecting to the daemon's socket. Nothing else in
 * these processes depends on the daemon. The link also takes its requests for an upgrade
 * (upgrade.h).
 */
#ifndef MOSIX_MFSFUSE_WIRE_DAEMON_LINK_H
#define MOSIX_MFSFUSE_WIRE_DAEMON_LINK_H

#include "proto/mosix.pb-c.h"

struct chan;

struct dlink_ops {
	/* All callbacks run in the link's own thread. */
	void (*config)(const Mosix__MfsConfig *c);
	void (*accept)(int fd); /* takes ownership of @fd; NULL in the client */
	/*
	 * Runs about once a second and may send messages; may be NULL. A negative result drops the
	 * connection.
	 */
	int (*tick)(struct chan *c);
	/*
	 * Starts a barrier. The server replies once all clients know of all earlier changes, and
	 * the client once the servers know of all earlier closes.
	 */
	int (*barrier)(struct chan *c, const Mosix__MfsBarrier *m);
	/* Runs after a write to wake_fd, which is an eventfd or -1. */
	int (*woken)(struct chan *c);
	int wake_fd;
};

/* Starts the link's thread. Returns 0 or a negative errno. The caller keeps @ops valid for good. */
int dlink_start(const struct dlink_ops *ops);
/* Returns the number of connections made so far. Only the link's own thread may call this. */
unsigned int dlink_connection_count(void);

#endif
