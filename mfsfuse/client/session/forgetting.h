/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends all that mosix-mfs and the server keep for an inode that nobody uses any more. */
#ifndef MOSIX_MFSFUSE_CLIENT_SESSION_FORGETTING_H
#define MOSIX_MFSFUSE_CLIENT_SESSION_FORGETTING_H

#include "mfsfuse/client/inodes/inodes.h"

/* For inodes_on_free(). */
void forget_inode(struct inode *i);

#endif
