/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Estimates each user's bytes: whatever has left the queue has left all shares alike. */
#include "relay/backlog.h"

/* A new user takes over the smallest share, with its bytes. */
static struct backlog_share *get_share(struct backlog *b, uint32_t uid)
{
	struct backlog_share *least = b->shares;

	for (struct backlog_share *s = b->shares; s < b->shares + BACKLOG_USERS; s++) {
		if (s->uid == uid)
			return s;
		if (s->bytes < least->bytes)
			least = s;
	}
	least->uid = uid;
	return least;
}

bool backlog_admit(struct backlog *b, size_t queued, uint32_t uid, size_t len)
{
	struct backlog_share *share;

	for (int i = 0; queued < b->queued && i < BACKLOG_USERS; i++)
		b->shares[i].bytes *= (double)queued / (double)b->queued;
	b->queued = queued;
	share = get_share(b, uid);
	if (share->bytes + (double)queued > BACKLOG_MAX)
		return false;
	share->bytes += (double)len;
	b->queued += len;
	return true;
}
