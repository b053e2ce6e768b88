/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks up the clients of control.sock and their shares of memory (clients.h). */
#include "daemon/base/clients.h"

#include <utlist.h>

#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/user_share.h"

struct client *clients_find(const struct mosixd *d, uint64_t serial)
{
	struct client *c;

	DL_SEARCH_SCALAR(d->clients.list, c, serial, serial);
	return c;
}

int client_fd(const struct client *c)
{
	return chan_fd(c->conn->chan);
}

void clients_charge(struct mosixd *d, uid_t uid, ssize_t bytes)
{
	struct user_share *s = user_share_find(d->clients.users, uid);

	if (s)
		s->memory.used += (size_t)bytes;
}
