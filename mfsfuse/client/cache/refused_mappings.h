/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs refuses mappings of a file that another node writes without locks, because neither node
 * would see what the other stores. mmap(2) then fails with ENODEV.
 *
 * The kernel does not ask before it maps a file. But for a file opened with FOPEN_PASSTHROUGH it
 * maps the "backing file", and ours is a message queue, which cannot be mapped. With
 * FOPEN_DIRECT_IO set too, all other operations still come to us.
 *
 * The kernel does not let an inode have both such files and files that are mappable or use the page
 * cache. So the first open files on this node decide for later ones. Where that rules out a
 * refusal, open(2) fails with EBUSY while another node really has the file mapped.
 *
 * None of this applies to a job's files at its home. The job's tether holds each mmap(), and asks
 * here whether the file is *rivalled*. If so, all jobs that may map it come home.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_REFUSED_MAPPINGS_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_REFUSED_MAPPINGS_H

#include "mfsfuse/client/inodes/calls.h"

/* True if a program shares memory through a mapping of the file. Searches /proc. */
bool maps_is_mapped(struct inode *i);

/* Asks the server, in the open call @c, whether the file may be mapped. */
void maps_ask(struct call *c);
/*
 * Completes @fi before the kernel learns that @f is open. @refuse is the server's verdict. Returns
 * 0, or a positive errno if the open flags are impossible while mappings are refused.
 */
int maps_open(struct file *f, struct fuse_file_info *fi, bool refuse);
/* Sets JOB_MARK_RIVALS where it is due. Call it after that, without a lock. */
void maps_mark_rivals(const struct file *f);
/* Completes @fi for a file that an earlier process opened without answering the kernel. */
void maps_open_again(const struct file *f, struct fuse_file_info *fi);
bool maps_are_refused(const struct inode *i);
bool maps_are_rivalled(const struct inode *i);
/* True if another job on this node may map the file, and nobody locks it. */
bool maps_have_neighbour(struct inode *i, uint64_t job);
/* Answers MFS_ASK_HOME. */
bool maps_send_jobs_home(struct inode *i, uint64_t asking_job);
/* Uncounts a file that the kernel has released. */
void maps_close(struct file *f);
/* Counts a file that an earlier process has opened. */
void maps_restore(struct file *f);

/* Like maps_open() and maps_close(), for a file that has no struct file and does no I/O. */
void maps_open_plain(fuse_ino_t ino, struct fuse_file_info *fi);
void maps_close_plain(fuse_ino_t ino, const struct fuse_file_info *fi);

#endif
