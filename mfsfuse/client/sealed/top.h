/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The top directory of the sealed mount, which only root may enter. It has a directory for each
 * node, named by its number, and an empty file.
 *
 * The kernel stops sending a kind of request once it has got ENOSYS for it. mosix-mfs itself polls
 * and closes files of this mount (descriptions.h), and must not wait for itself. So a child first
 * does that to the empty file, and the nodes appear only afterwards.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SEALED_TOP_H
#define MOSIX_MFSFUSE_CLIENT_SEALED_TOP_H

#include "mfsfuse/client/inodes/inodes.h"

#define TOP_INO_PRIMER CLIENT_INO_LINK

void top_lookup(fuse_req_t req, const char *name);
/* Returns true if it has answered. */
bool top_getattr(fuse_req_t req, fuse_ino_t ino);
/* Starts that child, unless an earlier one has done its work. The main thread reaps it. */
void top_prime(void);

#endif
