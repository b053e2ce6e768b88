/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends this node's mount rules, and stores those of others; see mount_news.h. */
#include "daemon/copies/mount_news.h"

#include <errno.h>
#include <string.h>

#include "ckpt/files/mount_rules.h"
#include "common/cleanup.h"
#include "common/files/mount_point.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/watchers.h"
#include "daemon/cluster/nodes.h"

/* Gathers a burst of changes, and lets mosix-mfsd recall the names of the mount points first. */
#define DELAY_SECONDS 0.02

static struct {
	struct ev_timer due;
	bool is_read;
	uint8_t *body; /* the packed rules */
	size_t len;
} news;

/* Returns true if the rules have changed. */
static bool read_rules(void)
{
	_cleanup_(mount_table_done) struct mount_table table = {0};
	_cleanup_(msg_freep) void *rules = NULL;
	_cleanup_free_ uint8_t *body = NULL;
	size_t len = 0;

	if (mount_table_read(&table, 0) < 0)
		return false;
	rules = mount_rules_of(&table);
	if (rules && msg_pack(rules, &body, &len) < 0)
		return false;
	news.is_read = true;
	if (len == news.len && (!len || !memcmp(body, news.body, len)))
		return false;
	free(news.body);
	news.body = steal_ptr(body);
	news.len = len;
	return true;
}

static void send_rules(const struct node *n)
{
	(void)node_send_raw(n->d, n->number, MOSIX__MSG_TYPE__MSG_MOUNT_RULES, news.body, news.len);
}

static void on_due(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	ev_timer_stop(loop, w);
	if (!read_rules())
		return;
	for (const struct node *n = nodes_first(w->data); n; n = n->hh.next)
		if (n->peer)
			send_rules(n);
}

static bool is_due(void)
{
	return ev_is_active(&news.due) || ev_is_pending(&news.due);
}

void mount_news_note_change(struct mosixd *d)
{
	if (!is_due())
		timer_start(d->loop, &news.due, on_due, d, DELAY_SECONDS, 0);
}

void mount_news_flush(struct mosixd *d)
{
	if (is_due())
		on_due(d->loop, &news.due, 0);
}

void mount_news_on_link_up(struct node *n)
{
	if (!news.is_read)
		(void)read_rules();
	send_rules(n);
}

int mount_news_on_rules(struct mosixd *d, uint32_t from, const Mosix__MountRules *m)
{
	int r;

	for (size_t i = 0; i < m->n_list; i++)
		if (!m->list[i]->point || !mount_point_is_valid(m->list[i]->point))
			return -EPROTO;
	r = mount_rules_store(from, m);
	if (r < 0)
		log_warn("Cannot store the restrictions of the mounts of %s: %s",
			 node_title(d, from), strerror(-r));
	return 0;
}

void mount_news_free(struct mosixd *d)
{
	ev_timer_stop(d->loop, &news.due);
	free(steal_ptr(news.body));
	news.len = 0;
}
