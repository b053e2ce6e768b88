/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells the servers in which of their directories the jobs on this node work (MFS_OP_WORK_IN), and
 * makes those follow a rename on another node.
 *
 * FUSE does not report a working directory, so a thread looks at all jobs a few times a second. The
 * kernel moves a directory that it knows when a lookup finds that under another name. A child makes
 * that lookup, because mosix-mfs must never wait for itself.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SESSION_WORKING_DIRECTORIES_H
#define MOSIX_MFSFUSE_CLIENT_SESSION_WORKING_DIRECTORIES_H

/* Starts that thread. Returns 0 or a negative errno. */
int working_dirs_start(void);

#endif
