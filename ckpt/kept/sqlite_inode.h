/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a database that is rolled back its old inode again, because SQLite refuses to write once
 * the name has another inode number. After a crash each name leads to a whole file. The functions
 * return 0 or a negative errno.
 */
#ifndef MOSIX_CKPT_KEPT_SQLITE_INODE_H
#define MOSIX_CKPT_KEPT_SQLITE_INODE_H

#include "ckpt/kept/plan.h"

/*
 * Does nothing unless @beside is the only name of the original of @f, and that is such a database.
 * Otherwise updates File.new_inode, and makes @beside a copy, whose inode goes to *@ret_copy.
 */
int sqlite_inode_return(const struct kept_restore *restore, Kept__File *f, int dir,
			const char *beside, uint64_t *ret_copy);
/*
 * Gives the original inode of @f, which has the name @temporary, the contents and then the place of
 * the inode @other.
 */
int sqlite_inode_replace(const struct kept_restore *restore, const Kept__File *f, int dir,
			 const char *temporary, uint64_t other);

#endif
