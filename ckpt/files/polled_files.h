/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds files that keep a job from coming home because it waits for them with epoll(7). Linux
 * allows that for a file on FUSE, which is always ready, but not for one on a local disk. A restore
 * leaves out the watches that will never report again (ckpt/preload/restore/file_watches.c); this
 * looks for the others.
 */
#ifndef MOSIX_CKPT_FILES_POLLED_FILES_H
#define MOSIX_CKPT_FILES_POLLED_FILES_H

#include "ckpt/process/snapshot.h"

/* Returns such a descriptor that the epoll @instance watches, or NULL. */
struct holding *polled_files_find(struct holding *instance);

#endif
