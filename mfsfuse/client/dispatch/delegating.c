/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends MFS_OP_DELEGATE when its time has come; see delegating.h. */
#include "mfsfuse/client/dispatch/delegating.h"

#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"

static atomic_bool allowed, ready;

void deleg_allow(bool is_allowed)
{
	allowed = is_allowed;
}

static void done_delegate(struct call *c, struct result *r)
{
	struct peer *p = c->peer;

	pthread_mutex_lock(&p->grants_lock);
	pthread_mutex_lock(&p->lock);
	p->deleg_requested = false;
	if (r->err == 0)
		grant_term_begin(&p->term, r->h->c);
	pthread_mutex_unlock(&p->lock);
	pthread_mutex_unlock(&p->grants_lock);
	if (r->err == 0)
		peer_kick(p);
}

void deleg_ask(struct peer *p)
{
	struct call *c;
	bool go;

	pthread_mutex_lock(&p->lock);
	go = ready && allowed && p->stream && p->deleg_supported && !p->term.is_on &&
	     !p->deleg_requested && !p->pending_invalidations &&
	     p->reopening == p->reopening_unleased && !p->unswept_drops;
	p->deleg_requested = p->deleg_requested || go;
	pthread_mutex_unlock(&p->lock);
	if (!go)
		return;
	c = call_new_internal(p, MFS_OP_DELEGATE, &(struct mfs_fh){0}, 0);
	if (c) {
		call_send(c, done_delegate);
		return;
	}
	pthread_mutex_lock(&p->lock);
	p->deleg_requested = false; /* the peer's thread will ask again */
	pthread_mutex_unlock(&p->lock);
}

void deleg_connected(struct peer *p, bool is_supported)
{
	pthread_mutex_lock(&p->lock);
	p->deleg_supported = is_supported;
	p->deleg_requested = false;
	pthread_mutex_unlock(&p->lock);
	deleg_ask(p);
}

void deleg_begin(void)
{
	ready = true;
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
		deleg_ask(p);
}
