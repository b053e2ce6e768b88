/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements forgetting.h. */
#include "mfsfuse/client/session/forgetting.h"

#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/page_copies.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/ops/stat_ahead.h"

static void forget_pin(struct inode *i)
{
	struct call *c = call_new_internal(i->peer, MFS_OP_FORGET, &i->fh, MFS_FH_SIZE);

	if (!c)
		return;
	mfs_put_fh(&c->out, &i->fh);
	call_send(c, done_err);
}

void forget_inode(struct inode *i)
{
	deleg_forget(i);
	page_copies_free(i, UINT64_MAX);
	denied_forget(i);
	stat_ahead_forget(i);
	if (i->fh.kind == MFS_FH_PIN)
		forget_pin(i);
}
