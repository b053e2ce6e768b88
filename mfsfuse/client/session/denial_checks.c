/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks names up again for their users; see denial_checks.h. */
#include "mfsfuse/client/session/denial_checks.h"

#include <errno.h>
#include <string.h>

#include "common/cleanup.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/denied_names.h"

/* Processes the reply to a lookup of the name under which the inode was last found. */
static void done_recheck(struct call *c, struct result *r)
{
	struct mfs_attr a;

	if (r->err == EHOSTUNREACH)
		return;
	if (r->err == 0)
		attr_get(c->peer, &r->in, &a);
	if (r->err == 0 && !r->in.failed && mfs_fh_equal(&a.fh, &c->inode->fh))
		denied_remove(c->h.uid, c->inode);
	else
		denied_confirm(c->h.uid, c->inode);
}

static void send_recheck(struct inode *i, uint32_t uid, uint32_t gid)
{
	_cleanup_inode_ struct inode *dir = NULL;
	char name[MFS_NAME_MAX + 1];
	struct call *c = NULL;

	dir = inode_place(i, name);
	if (dir && dir->peer == i->peer)
		c = call_new_internal(i->peer, MFS_OP_LOOKUP, &dir->fh, MFS_NAME_MAX);
	if (!c)
		return;
	inode_ref(i);
	c->inode = i;
	c->h.uid = uid;
	c->h.gid = gid;
	pack_raw(&c->out, name, strlen(name));
	call_send(c, done_recheck);
}

void denied_recheck(struct peer *p)
{
	struct denied_rec rec;

	while (denied_take_recheck(p, &rec)) {
		_cleanup_inode_ struct inode *i = inode_get(rec.inode);

		if (i)
			send_recheck(i, rec.uid, rec.gid);
	}
}
