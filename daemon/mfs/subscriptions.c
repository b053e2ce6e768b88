/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the messages and events to which the file-system processes react (daemon/base/events.h). */
#include "common/cleanup.h"
#include "common/net/preamble.h"
#include "daemon/base/mosixd.h"
#include "daemon/mfs/mfs.h"

static void on_connection(struct mosixd *d, const struct preamble *p, int *fd)
{
	if (p->kind == PREAMBLE_MFS)
		mfs_take_connection(d, steal_fd(fd));
}

const struct subscriptions mfs_subscriptions = {
	.nodes_changed = mfs_reload,
	.connection = on_connection,
};
