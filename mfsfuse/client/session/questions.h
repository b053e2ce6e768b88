/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers, in mosix-mfs, a server's questions about its files (enum mfs_question). */
#ifndef MOSIX_MFSFUSE_CLIENT_SESSION_QUESTIONS_H
#define MOSIX_MFSFUSE_CLIENT_SESSION_QUESTIONS_H

#include "mfsfuse/client/transport/peers.h"

/* Both are for the peer's thread. */

/* Queues an MFS_OP_ASK, which another thread answers. */
void questions_take(struct peer *p, const struct mfs_hdr *h);
/* Acts on the questions that may have been lost with the last connection. */
void questions_catch_up(struct peer *p);

#endif
