/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which the file-system processes react (daemon/base/events.h). */
#include "common/cleanup.h"
#include "common/net/preamble.h"
#include "daemon/base/mosixd.h"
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

const struct subscriptions mfs_subscriptions = {
	.nodes_changed = mfs_reload,
	.await_closes = await_closes,
	.connection = on_connection,
};
