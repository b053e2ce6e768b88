/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements granted_rights.h. Rights are masks of R_OK and X_OK. */
#include "mfsfuse/client/cache/granted_rights.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_owner(struct granted_rights r, uint32_t uid)
{
	return r.attr && r.attr->uid == uid;
}

static int rights_by_grants(struct granted_rights r, uint32_t uid)
{
	if (r.is_dir)
		return (r.grants & MFS_GRANT_NAME ? X_OK : 0) |
		       (r.grants & MFS_GRANT_LIST ? R_OK : 0);
	if (!(r.grants & MFS_GRANT_FILE) || (r.grants & MFS_GRANT_PRIVATE && !is_owner(r, uid)))
		return 0;
	return r.grants & MFS_GRANT_EXEC ? R_OK | X_OK : R_OK;
}

/* Never W_OK: the exports and the immutable flag can take it away without a recall. */
static int rights_by_mode(struct granted_rights r, uint32_t uid)
{
	uint32_t bits = 0;

	/* A node shows the attributes of its "/" even if it exports nothing. */
	if (!r.attr || r.attr->fh.kind == MFS_FH_ROOT)
		return 0;
	if (is_owner(r, uid))
		bits = r.attr->mode >> 6;
	else if (r.attr->flags & MFS_ATTR_NO_XATTRS)
		bits = r.attr->mode >> 3 & r.attr->mode;
	return (int)bits & (r.is_dir || r.attr->flags & MFS_ATTR_PROGRAM ? R_OK | X_OK : R_OK);
}

bool rights_allow_open(struct granted_rights r, uint32_t uid, int flags)
{
	if (r.is_dir)
		return rights_allow_access(r, uid, R_OK | X_OK);
	if ((flags & (O_ACCMODE | O_TRUNC | O_APPEND | O_NOATIME)) != O_RDONLY)
		return false;
	return rights_by_grants(r, uid) & (flags & FMODE_EXEC ? X_OK : R_OK);
}

bool rights_allow_access(struct granted_rights r, uint32_t uid, int mask)
{
	const int rights = rights_by_grants(r, uid) | rights_by_mode(r, uid);

	return rights && (rights & mask) == mask;
}
