/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides from a server's reply which names may be cached (cached_names.h). */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_NAME_GRANTS_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_NAME_GRANTS_H

#include "mfsfuse/client/inodes/calls.h"

/* Records that the kernel must not cache this answer about the call's name. */
void deleg_refuse_name(const struct call *c);
/*
 * Records that the call's name is @child, or absent if @child is 0. Returns how long the kernel may
 * cache that. For @known see cached_names.h.
 */
double deleg_take_name(const struct call *c, const struct result *r, uint64_t child, bool known);
/*
 * Expires a name that the server has created although its caller got an error. The kernel may still
 * cache the name as absent.
 */
void deleg_expire_created(struct inode *dir, const char *name);
/* Updates the cached names after a rename. The kernel moves its entry together with the timeout. */
void deleg_renamed(const struct call *c, const struct result *r, const char *name2);

#endif
