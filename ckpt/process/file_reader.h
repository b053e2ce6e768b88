/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets a root process look at the files that a job holds, through the links in /proc/PID. A file
 * server that squashes root answers only the job's user, whom /proc would refuse at some processes.
 */
#ifndef MOSIX_CKPT_PROCESS_FILE_READER_H
#define MOSIX_CKPT_PROCESS_FILE_READER_H

#include "common/rights/file_user.h"

/*
 * Like file_user_become(), but this node's kernel still lets the thread read and search everything.
 * So the thread must not use a path that the job can influence. Returns 0 or a negative errno.
 */
int file_reader_become(const struct file_user *user);
/* Calls @fn without that extra right, and returns its result or a negative errno. */
int file_reader_as_user(int (*fn)(void *arg), void *arg);
/* Calls @fn as the real user, root or AGENT_UID, whoever the thread is now. May return -1. */
int file_reader_as_root(int (*fn)(void *arg), void *arg);
/* Calls ioctl() in that way, as mosix-mfs demands (common/mfs/ioctl.h). */
int file_reader_ioctl(int fd, unsigned long request, void *arg);

#endif
