/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shows a dump one process of a family as if it belonged to another job, whose init and placeholder
 * have just started: criu cannot save a process without its init. The process seems to be in their
 * PID namespace and to be their child, and its semaphores seem not to be mapped. The mounts of
 * other splits are hidden. ckpt/state/grafted.h does the rest at the destination. Without GRAFT_ENV
 * nothing changes.
 */
#ifndef MOSIX_CKPT_PRELOAD_GRAFT_H
#define MOSIX_CKPT_PRELOAD_GRAFT_H

#include <sys/stat.h>

/* Like hide_mounts_in(). */
int graft_into(int fd, const char *path);
/* Corrects what criu has just learnt about the file @path. */
void graft_status(const char *path, struct stat *st);

#endif
