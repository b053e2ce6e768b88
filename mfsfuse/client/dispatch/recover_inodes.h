/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks inodes up again that the server has lost. */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_RECOVER_INODES_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_RECOVER_INODES_H

#include "mfsfuse/client/inodes/calls.h"

/* Looks up @name in @dir as the user @uid. Returns 0 or a negative errno. */
typedef int lookup_fn(void *data, const struct inode *dir, const char *name, uint32_t uid,
		      struct mfs_attr *ret);
/* Returns true if it takes over a call that failed with ESTALE, to retry it after recovery. */
bool recover_take(struct call *c);
/* Looks the inode up again with @fn. Returns false if its name no longer leads to it. */
bool recover_inode(struct inode *i, lookup_fn *fn, void *data);

#endif
