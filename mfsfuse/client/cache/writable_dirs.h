/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job that has just created a file in a directory has shown that its user may write there. Home
 * recalls the directory when its mode, owner, ACL or mount changes. Groups and the immutable flag
 * change without a recall, so we rely on that right for two seconds only.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_WRITABLE_DIRS_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_WRITABLE_DIRS_H

#include <stdbool.h>

struct call;
struct inode;
struct result;

/* Call this with the reply to a CREATE. */
void writable_dir_take(const struct call *c, const struct result *r);
/* True if the caller of @c may write and search c->inode. */
bool dir_is_writable(const struct call *c);

#endif
