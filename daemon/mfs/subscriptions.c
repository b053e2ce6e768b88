/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which the file-system processes react (daemon/base/events.h). */
#include "common/cleanup.h"
#include "common/net/preamble.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/closes.h"
#include "daemon/mfs/barrier.h"
#include "daemon/mfs/mfs.h"

static void on_connection(struct mosixd *d, const struct preamble *p, int *fd)
{
	if (p->kind == PREAMBLE_MFS)
		mfs_take_connection(d, steal_fd(fd));
}

static void await_closes(struct copy *c)
{
	c->awaits_closes =
		mfs_barrier_for_closes(c->d, copy_closes_arrived, c->key.job, c->key.gen);
}

/*
 * A node that has lost power has closed no connection, and its dead jobs would keep their locks.
 * Only a new link is sure to tell of the node's present boot. Later barriers wait for this one.
 */
static void end_earlier_sessions(struct node *n)
{
	Mosix__MfsBarrier m = MOSIX__MFS_BARRIER__INIT;
	struct conn *server = mfs_server_conn(n->d);

	if (!server || !node_info(n))
		return;
	m.has_node = m.has_journal = true;
	m.node = n->number;
	m.journal = node_info(n)->journal;
	(void)conn_send(server, MOSIX__MSG_TYPE__MSG_MFS_BARRIER, &m.base, -1);
}

const struct subscriptions mfs_subscriptions = {
	.link_up = end_earlier_sessions,
	.nodes_changed = mfs_reload,
	.await_closes = await_closes,
	.connection = on_connection,
};
