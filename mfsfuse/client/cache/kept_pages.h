/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides whether the kernel keeps a file's pages when a program opens it. Equal times do not prove
 * that a file is unchanged: a store through a mapping sets no time on tmpfs, nor elsewhere if its
 * page is dirty already. So pages stay only while the contents are delegated, and only after the
 * kernel has dropped those that are older than the delegation.
 *
 * The kernel drops them some time after it has our answer to OPEN. We know that it has done so when
 * it reads or releases that file; until then, other opens drop the pages too.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_KEPT_PAGES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_KEPT_PAGES_H

#include "mfsfuse/client/inodes/open_files.h"

/* Distrusts the inode's pages. Call it before you store the grants that came with opening @f. */
void kept_pages_doubt(const struct file *f);
/* Returns true if the answer that opens @f may let the kernel keep the pages. */
bool kept_pages_open(struct file *f);
/* Notes that the kernel has finished opening @f. */
void kept_pages_opened(const struct file *f);
/* False once a later open has distrusted the pages, which must not get what came with @f then. */
bool kept_pages_is_current(const struct file *f);

#endif
