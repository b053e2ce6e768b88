/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements rights.h. Rights are masks of R_OK and X_OK. */
#include "mfsfuse/client/rules/rights.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

static int rights_by_grants(const struct grants *g, bool is_dir, uint32_t uid)
{
	if (is_dir && grants_hold(g, GRANT_SEARCH))
		return g->may_list ? R_OK | X_OK : X_OK;
	if (is_dir || !grants_hold(g, GRANT_CONTENTS))
		return 0;
	if (g->bits & MFS_GRANT_PRIVATE && g->attr.uid != uid)
		return 0;
	return g->bits & MFS_GRANT_EXEC ? R_OK | X_OK : R_OK;
}

/* Never W_OK: the exports and the immutable flag can take it away without a recall. */
static int rights_by_mode(const struct mfs_attr *a, bool is_dir, uint32_t uid)
{
	uint32_t bits = 0;

	/* A node shows the attributes of its "/" even if it exports nothing. */
	if (a->fh.kind == MFS_FH_ROOT)
		return 0;
	if (a->uid == uid)
		bits = a->mode >> 6;
	else if (a->flags & MFS_ATTR_NO_XATTRS)
		bits = a->mode >> 3 & a->mode;
	return (int)bits & (is_dir || a->flags & MFS_ATTR_PROGRAM ? R_OK | X_OK : R_OK);
}

bool rights_allow_open(const struct grants *g, bool is_dir, uint32_t uid, int flags,
		       struct grant_clock clock)
{
	if (is_dir)
		return rights_allow_access(g, true, uid, R_OK | X_OK, clock);
	if ((flags & (O_ACCMODE | O_TRUNC | O_APPEND | O_NOATIME)) != O_RDONLY)
		return false;
	return rights_by_grants(g, false, uid) & (flags & FMODE_EXEC ? X_OK : R_OK);
}

bool rights_allow_access(const struct grants *g, bool is_dir, uint32_t uid, int mask,
			 struct grant_clock clock)
{
	int rights = rights_by_grants(g, is_dir, uid);

	if (grants_attr_ms(g, clock))
		rights |= rights_by_mode(&g->attr, is_dir, uid);
	return rights && (rights & mask) == mask;
}
