/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Switches the identity with which criu or tar accesses files. The process has one thread, and its
 * real and saved user stays root, so the job's user can neither signal nor trace it.
 */
#ifndef MOSIX_CKPT_PRELOAD_IDENTITY_H
#define MOSIX_CKPT_PRELOAD_IDENTITY_H

#include <stdint.h>

#include "ckpt/preload/briefing_file.h"

/*
 * Takes the file-system IDs and groups of the job's user, and no capabilities but those in the mask
 * @keep. Returns 0, or -1 with errno set; the caller must then not touch the file.
 */
int identity_become_user(const struct briefing_file *b, uint32_t keep);
/*
 * Like identity_become_user(), and takes the user's effective IDs too. Unix sockets show these to
 * their peers.
 */
int identity_become_peer(const struct briefing_file *b);
/* Takes root's file-system IDs and all capabilities. */
void identity_become_root(void);
/*
 * Gives criu its capabilities back after a call. It gets root's file-system IDs too, unless
 * identity_keep_user() was called. Preserves errno.
 */
void identity_resume(const struct briefing_file *b);
/*
 * From now on this process and its children keep the user's file-system IDs between calls. NFS and
 * FUSE ask only for these, so they then see the user in every call, including those that criu makes
 * on descriptors or without the C library.
 */
void identity_keep_user(const struct briefing_file *b);
bool identity_keeps_user(void);

#endif
