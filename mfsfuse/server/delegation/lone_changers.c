/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Follows who changes each directory; see lone_changers.h. */
#include "mfsfuse/server/delegation/lone_changers.h"

#include <fcntl.h>
#include <time.h>

#include "common/fd.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/delegation/object.h"
#include "mfsfuse/server/session/attributes.h"

void lone_changer_note(struct object *o, const struct mutation *m)
{
	const struct session *s = m ? m->s : NULL;
	struct changers *c = &o->changers;

	if (c->last != s)
		*c = (struct changers){.last = s, .others_at = c->last_at};
	c->last_at = time(NULL);
}

static bool changes_alone(const struct hold *h)
{
	return h && h->o->dir && !h->o->polled && h->state == HOLD_LIVE &&
	       h->o->changers.last == h->s && !is_recent_change(h->o->changers.others_at) &&
	       !object_is_paused(h->o, true);
}

bool is_lone_changer(struct session *s, const struct mfs_fh *fh)
{
	const struct hold *h = hold_find(s, fh);

	return changes_alone(h) && h->o->changers.last_has_log;
}

/* An open would show in the events of the directory, so only the first grant does that. */
static bool can_know_names(int dir)
{
	_cleanup_fd_ int fd = reopen_fd(dir, O_RDONLY | O_DIRECTORY);

	return fd >= 0 && !dir_ignores_case(fd);
}

void lone_changer_grant(const struct request *rq, int dir, struct reply *rp)
{
	struct hold *h;
	bool is_granted;

	if (!grant_begin(rq, rp))
		return;
	h = hold_find(rq->s, &rq->h.node);
	is_granted = changes_alone(h) && (h->o->changers.last_has_log || can_know_names(dir));
	if (is_granted)
		h->attr = h->o->changers.last_has_log = true;
	pthread_mutex_unlock(&deleg.lock);
	if (is_granted && request_put_attr(rq, dir, rp) == 0)
		rp->h.b |= MFS_GRANT_PARENT;
}
