/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A named pipe connects only the processes of one node, so a job comes home for it. One that cannot
 * come, and opens it with O_RDWR or O_NONBLOCK, would lose what it writes or read an early end.
 * The kernel does not tell us of that open, but its lookup shows it in time to warn the user.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_NAMED_PIPES_H
#define MOSIX_MFSFUSE_CLIENT_OPS_NAMED_PIPES_H

#include "mfsfuse/client/inodes/calls.h"

/* Call it before the kernel learns that @c has found or made the named pipe with that number. */
void named_pipe_note(const struct call *c, uint64_t inode_number);

#endif
