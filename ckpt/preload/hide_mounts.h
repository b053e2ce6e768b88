/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Hides a job's later mounts (ckpt/files/later_mounts.h) from a dump. criu finds them neither in
 * mountinfo nor in fdinfo, and takes their files for files of the container's mount above. The
 * images are then the same as if the job ran on another node. It also gives the briefing's aliases
 * for foreign mounts in fdinfo.
 */
#ifndef MOSIX_CKPT_PRELOAD_HIDE_MOUNTS_H
#define MOSIX_CKPT_PRELOAD_HIDE_MOUNTS_H

/*
 * Takes @fd, which criu has just opened as @path in @dir. Returns it, or a descriptor of an edited
 * copy, or -1 with errno set.
 */
int hide_mounts_in(int fd, int dir, const char *path);

#endif
