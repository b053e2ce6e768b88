/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copies of pages as the kernel got them, which tell what programs have changed there since. */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_PAGE_COPIES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_PAGE_COPIES_H

#include "mfsfuse/client/client.h"

#define PAGE 4096u
/* The most that copies_patch() needs for a page. */
#define COPIES_PATCH_MAX 6144u

/* Copies @len bytes that the kernel gets of @i, if locks are used on it. It has asked for @size;
 * what lies behind the end of the file is zero. The memory counts as @uid's. */
void copies_take(struct inode *i, uint32_t uid, uint64_t off, const uint8_t *data, size_t len,
		 size_t size);
/* Brings the copies up to date when a program uses write(2), which the server hears of anyway. */
void copies_update(struct inode *i, uint64_t off, const uint8_t *data, size_t len);
/* Of the youngest one. */
uint64_t copies_age(void);
/* Frees those of @i that are not younger. */
void copies_free(struct inode *i, uint64_t age);

/* Writes the body of an MFS_OP_PATCH for pages from @off on: what differs from the copies, which
 * are brought up to date, and whole pages where there are none. The last page comes first: see
 * cli_pages.c. */
void copies_patch(struct mfs_out *o, struct inode *i, uint64_t off, const uint8_t *data,
		  size_t len);

#endif
