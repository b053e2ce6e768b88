/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the replies of cached_replies.h in a table by xid, oldest first. */
#include "mfsfuse/server/session/cached_replies.h"

#include <stdlib.h>
#include <sys/param.h>

/*
 * A client misses at most one reply for each of its waiting threads. The limit removes the replies
 * whose confirmation was lost with a connection or a process.
 */
#define UNCONFIRMED_MAX 65536u

struct cached_reply {
	struct mfs_hdr h;
	uint8_t body[MFS_ATTR_SIZE];
	UT_hash_handle hh;
};

static struct cached_reply *find_reply(const struct session *s, uint64_t xid)
{
	struct cached_reply *c = NULL;

	HASH_FIND(hh, s->cached_replies, &xid, sizeof(xid), c);
	return c;
}

void cached_replies_remove(struct session *s, uint64_t xid)
{
	struct cached_reply *c = find_reply(s, xid);

	if (c)
		HASH_DEL(s->cached_replies, c);
	free(c);
}

void cached_replies_add(struct session *s, const struct mfs_hdr *h, const uint8_t *body, size_t len)
{
	struct cached_reply *c = calloc(1, sizeof(*c));

	if (!c)
		return;
	c->h = *h;
	c->h.len = (uint32_t)MIN(len, sizeof(c->body));
	memcpy(c->body, body, c->h.len);
	cached_replies_remove(s, h->xid);
	if (HASH_COUNT(s->cached_replies) >= UNCONFIRMED_MAX)
		cached_replies_remove(s, s->cached_replies->h.xid);
	HASH_ADD(hh, s->cached_replies, h.xid, sizeof(c->h.xid), c);
	if (!c->hh.tbl)
		free(c);
}

bool cached_replies_get(const struct session *s, uint64_t xid, struct reply *rp)
{
	const struct cached_reply *c = find_reply(s, xid);

	if (!c)
		return false;
	rp->h = c->h;
	pack_raw(&rp->out, c->body, c->h.len);
	/*
	 * The broken connection has ended all grants: b holds them (enum mfs_grant), c their age,
	 * and a of a RENAME those for the new name.
	 */
	rp->h.b = rp->h.c = 0;
	if (rp->h.op == MFS_OP_RENAME)
		rp->h.a = 0;
	return true;
}

void cached_replies_each(const struct session *s,
			 void (*fn)(void *arg, const struct mfs_hdr *h, const uint8_t *body),
			 void *arg)
{
	for (const struct cached_reply *c = s->cached_replies; c; c = c->hh.next)
		fn(arg, &c->h, c->body);
}

void cached_replies_free(struct session *s)
{
	while (s->cached_replies)
		cached_replies_remove(s, s->cached_replies->h.xid);
}
