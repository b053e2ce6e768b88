/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs keeps copies of pages as the kernel received them. They show which bytes programs have
 * changed through a mapping since then (see shared_pages.h).
 *
 * A page may have no copy. If it has one, only stores may make the two differ: otherwise a store is
 * lost, or old bytes go back over newer ones. So a copy follows the kernel's page, not the file.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_PAGE_COPIES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_PAGE_COPIES_H

#include "mfsfuse/client/inodes/inodes.h"

#define PAGE 4096u
/* The most bytes that page_copies_patch() needs for one page. */
#define COPIES_PATCH_MAX 18432u

/* True while a program may map the file for writing, and the server may know other writers. */
bool page_copies_is_shared(const struct inode *i);
/*
 * Copies the @len bytes of @i that the kernel is about to get, if others may write the file or a
 * page has a copy already. The kernel asked for @size; bytes past the end of the file are zero.
 * Charges the memory to @uid. Returns true if the caller must make room with pages_drop().
 */
bool page_copies_take(struct inode *i, uint32_t uid, uint64_t off, const uint8_t *data, size_t len,
		      size_t size);
size_t page_copies_count(struct inode *i);
/* Updates the copies after a write(2) to the kernel's pages, which reaches the server anyway. */
void page_copies_update(struct inode *i, uint64_t off, const uint8_t *data, size_t len);
/* Updates the copies after fallocate(2): the kernel zeroes parts of pages without reading them. */
void page_copies_zero(struct inode *i, uint64_t off, uint64_t end);
/* Frees the copies of pages whose patch has failed, so that the next one has all their bytes. */
void page_copies_forget(struct inode *i, uint64_t off, size_t len);
/* Calls @fn for each copy of @i. */
void page_copies_each(struct inode *i,
		      void (*fn)(struct inode *i, uint32_t uid, uint64_t off, const uint8_t *data));
/* Returns the age of the newest copy; newer copies have higher numbers. */
uint64_t page_copies_age(void);
/* Frees the copies of @i that are not newer than @age. */
void page_copies_free(struct inode *i, uint64_t age);

/*
 * Writes the body of an MFS_OP_PATCH for the pages from @off on, and updates the copies. The patch
 * has the bytes that differ from the copies, and whole pages where there is no copy. The last page
 * comes first: see struct first_page in shared_pages.c.
 */
void page_copies_patch(struct packer *o, struct inode *i, uint64_t off, const uint8_t *data,
		       size_t len);

#endif
