/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends requests to mosixd and reads its replies without blocking; see async_client.h. */
#include "cli/ctl/core/async_client.h"

#include <errno.h>

#include "common/net/message.h"

void async_client_done(struct async_client *a)
{
	a->chan = chan_free(a->chan);
	a->busy = false;
}

int async_client_send(struct async_client *a, const Mosix__Request *q, struct err *e)
{
	int r = 0;

	if (a->busy)
		return err_set(e, -EBUSY, "mosixd has not answered yet");
	if (!a->chan)
		r = client_connect(&a->chan, e);
	if (r < 0)
		return r;
	r = msg_send(a->chan, MOSIX__MSG_TYPE__MSG_REQUEST, &q->base, -1);
	if (r < 0) {
		async_client_done(a);
		return err_sys(e, r, "cannot send the request to mosixd");
	}
	a->busy = true;
	return 0;
}

void async_client_abandon(struct async_client *a)
{
	/* Close the connection, or the next request would receive the abandoned reply. */
	if (a->busy)
		async_client_done(a);
}

static int connection_lost(struct async_client *a, int r, struct err *e)
{
	async_client_done(a);
	return err_sys(e, r == -EPIPE ? -ECONNRESET : r, "mosixd went away");
}

int async_client_receive(struct async_client *a, Mosix__Reply **ret, struct err *e)
{
	struct chan_frame f;
	Mosix__Reply *m;
	int r;

	if (!a->chan)
		return 0;
	r = chan_process(a->chan);
	while (r >= 0 && (r = chan_next(a->chan, &f)) > 0) {
		if (f.type != MOSIX__MSG_TYPE__MSG_REPLY || !a->busy)
			continue;
		m = msg_unpack(&mosix__reply__descriptor, f.body, f.len);
		if (!m)
			return connection_lost(a, -EPROTO, e);
		a->busy = m->more;
		*ret = m;
		return 1;
	}
	if (r >= 0)
		return 0;
	/* mosixd may close an idle connection; that is not an error. */
	if (!a->busy) {
		async_client_done(a);
		return 0;
	}
	return connection_lost(a, r, e);
}
