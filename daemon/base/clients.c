/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks up the clients of control.sock and their shares of memory (clients.h). */
#include "daemon/base/clients.h"

#include <errno.h>

#include "common/fail_point.h"
#include "daemon/base/connection.h"
#include "daemon/base/kernel_limits.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/user_share.h"

/* Searches from the newest client, because the thousands of old ones are deputies. */
struct client *clients_find(const struct mosixd *d, uint64_t serial)
{
	struct client *first = d->clients.list, *c = first ? first->prev : NULL;

	if (!c || serial < first->serial)
		return NULL;
	while (c->serial > serial)
		c = c->prev;
	return c->serial == serial ? c : NULL;
}

int client_check_stay(const struct client *c, struct err *e)
{
	const unsigned int user_max = TEST_NUMBER("control/user-deputies", USER_DEPUTIES_MAX);

	if (c->uid && c->share->connections > user_max)
		return err_set(e, -EAGAIN,
			       "you have reached the limit of %u commands that wait for jobs on "
			       "this node; use mosix-run -d",
			       user_max);
	if (c->uid && c->d->clients.count > DEPUTIES_MAX)
		return err_set(e, -EAGAIN,
			       "this node has reached its limit of %u commands that wait for jobs; "
			       "use mosix-run -d",
			       DEPUTIES_MAX);
	return kernel_limits_check("this node", 0, e);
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
