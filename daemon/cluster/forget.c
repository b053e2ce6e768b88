/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Polls a departing node until it is gone, then removes it from gossip and listings (forget.h). */
#include "daemon/cluster/forget.h"

#include <errno.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dead_nodes.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/requester.h"

#define PAUSE_SECONDS 0.5
#define TRIES 240 /* give up if the node is still there after two minutes */
#define LEAVING_MAX 1024

struct departure {
	struct mosixd *d;
	uint32_t number;
	unsigned int tries;
	struct ev_timer timer;
	struct departure *next;
};

static struct departure *leaving_nodes;

static void leaving_free(struct departure *l)
{
	ev_timer_stop(l->d->loop, &l->timer);
	LL_DELETE(leaving_nodes, l);
	free(l);
}

static void leaving_on_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct departure *l = w->data;
	struct node *n = nodes_find(l->d, l->number);

	if (n && !node_is_lost(n) && ++l->tries < TRIES)
		return;
	if (n && node_is_lost(n) && !n->in_map) {
		log_info("%s has left the cluster for good", node_title(l->d, n->number));
		gossip_io_forget(n);
		n->addr_from_gossip = false;
		PUBLISH(l->d, nodes_changed, l->d);
	}
	leaving_free(l);
}

static int leaving_new(struct mosixd *d, uint32_t number)
{
	struct departure *l;
	int count;

	LL_COUNT(leaving_nodes, l, count);
	l = count < LEAVING_MAX ? calloc(1, sizeof(*l)) : NULL;
	if (!l)
		return -ENOMEM;
	l->d = d;
	l->number = number;
	timer_start(d->loop, &l->timer, leaving_on_timer, l, 0.0, PAUSE_SECONDS);
	LL_PREPEND(leaving_nodes, l);
	return 0;
}

void forget_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m)
{
	struct node *n = nodes_find(d, m->value);

	if (who->uid != 0)
		request_fail_not_root(d, who);
	else if (n && n->self)
		request_fail(d, who, EINVAL, "This node cannot forget itself");
	else if (n && n->in_map)
		request_fail(d, who, EBUSY,
			     "The map names it: remove its line from %s, then type "
			     "'systemctl reload mosixd'",
			     d->config.conf.map_path);
	else if (leaving_new(d, m->value) < 0)
		request_fail(d, who, ENOMEM, "Out of memory");
	else
		request_done(d, who, NULL);
}
