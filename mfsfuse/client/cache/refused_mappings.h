/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Files that programs here must not map, as another node writes to them without locks: neither
 * would see what the other one stores. mmap(2) fails with ENODEV then.
 *
 * The kernel does not ask before it maps a file. But of one that is opened with FOPEN_PASSTHROUGH
 * it maps the "backing file": here that is a message queue, which cannot be mapped. Together with
 * FOPEN_DIRECT_IO everything else is still asked of us.
 *
 * All open files of an inode have to be of that kind, or none that may be mapped or whose pages
 * the kernel keeps. So the first ones that are open on this node decide for those that are opened
 * later. Where that rules out a refusal, open(2) fails with EBUSY while another node really has
 * the file mapped.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_REFUSED_MAPPINGS_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_REFUSED_MAPPINGS_H

#include "mfsfuse/client/client.h"

void maps_start(void);
/* Takes MFS_OP_ASK_MAPPED; another thread answers. */
void maps_take_question(struct peer *p, const struct mfs_hdr *h);

/* Has the server say whether the file may be mapped that @c opens. */
void maps_ask(struct call *c);
/*
 * Before the kernel hears that @f is open: completes how it is to treat it. @refuse: the server's
 * answer. 0, or a positive errno: what the program wants is not possible while others must not map
 * the file.
 */
int maps_open(struct file *f, struct fuse_file_info *fi, bool refuse);
/* The same for one that was opened before, but the kernel did not hear of that. */
void maps_open_again(const struct file *f, struct fuse_file_info *fi);
bool maps_are_refused(const struct inode *i);
/* The kernel has closed it. */
void maps_close(struct file *f);
/* One that an earlier process has opened. */
void maps_restore(struct file *f);

/* The same for a file that nobody reads or writes, and that has no struct file. */
void maps_open_plain(fuse_ino_t ino, struct fuse_file_info *fi);
void maps_close_plain(fuse_ino_t ino, const struct fuse_file_info *fi);

#endif
