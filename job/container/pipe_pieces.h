/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads a pipe in pieces (job/link/pieces.h), so that no read ends within a small write. The kernel
 * keeps a pipe's contents in buffers of one page, and never spreads a write of up to PIPE_BUF bytes
 * over two of them. read() hides where a buffer ends; splice() to a pipe of one buffer shows it.
 */
#ifndef MOSIX_JOB_CONTAINER_PIPE_PIECES_H
#define MOSIX_JOB_CONTAINER_PIPE_PIECES_H

#include <stddef.h>
#include <sys/types.h>

/*
 * Reads one piece without blocking. @len must be at least PIPE_BUF. Returns the length, 0 at the
 * end, -EAGAIN or another negative errno. *@ret_more says whether more bytes were waiting.
 */
ssize_t pipe_read_piece(int fd, void *buf, size_t len, bool *ret_more);

#endif
