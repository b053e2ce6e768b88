/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * While criu restores a job, no symbolic link on the job's mounts is followed: the job's user could
 * have put one in the place of a directory since the dump, and criu acts as root.
 */
#ifndef MOSIX_CKPT_STATE_SYMLINKS_H
#define MOSIX_CKPT_STATE_SYMLINKS_H

#include <sys/types.h>

/* From now on they are followed, in the mount namespace of the process @init. 0 or negative. */
int symlinks_follow(pid_t init);

#endif
