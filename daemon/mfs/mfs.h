/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon's supervision of the file-system processes: mosix-mfsd, which serves this node's
 * files, and mosix-mfs, which mounts the files of all nodes at /run/mosix/mfs. Both outlive the
 * daemon.
 */
#ifndef MOSIX_DAEMON_MFS_MFS_H
#define MOSIX_DAEMON_MFS_MFS_H

#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct conn;
struct mosixd;

int mfs_new(struct mosixd *d, struct err *e);
void mfs_free(struct mosixd *d);
/* Points the reply to OP_MFS at the last reports of both processes, without copying them. */
void mfs_fill_reply(struct mosixd *d, Mosix__Reply *ret);
/* Returns the last report of mosix-mfsd, or NULL before the first. */
const Mosix__MfsServerStats *mfs_served(const struct mosixd *d);
/* Resends the configuration to both processes after a change of the map, exports or key. */
void mfs_reload(struct mosixd *d);
/* Tells mosix-mfsd that the node leaves: it stops serving peers and flushes files to disk. */
void mfs_leave(struct mosixd *d);
/* Returns the connection to mosix-mfsd, or NULL if there is none. */
struct conn *mfs_server_conn(struct mosixd *d);
/* The same for mosix-mfs. */
struct conn *mfs_client_conn(struct mosixd *d);
/* Hands mosix-mfsd an accepted connection whose preamble has been read. Takes @fd. */
void mfs_take_connection(struct mosixd *d, int fd);

extern const struct subscriptions mfs_subscriptions;

#endif
