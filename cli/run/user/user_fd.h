/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One of the user's descriptors, in the deputy. Other processes share it (the shell, the
 * rest of a pipeline), so the deputy must not change its flags. Yet no read or write may block,
 * because signals and the job's other streams must keep flowing.
 */
#ifndef MOSIX_CLI_RUN_USER_USER_FD_H
#define MOSIX_CLI_RUN_USER_USER_FD_H

#include <stddef.h>
#include <sys/types.h>

enum ufd_way {
	UFD_PLAIN,  /* regular file: does not block for long */
	UFD_NOWAIT, /* pipe or socket: RWF_NOWAIT on each call */
	UFD_OWN,    /* reopened through /proc with O_NONBLOCK */
	UFD_SMALL,  /* anything else: small writes, each after poll() */
};

struct ufd {
	int fd;    /* the user's descriptor; -1 = unused or closed */
	int io_fd; /* used for I/O: @fd, or our private one (UFD_OWN) */
	enum ufd_way way;
	bool write;
	bool is_pipe;
	bool is_terminal;
	bool seekable;      /* a regular file */
	off_t start_offset; /* file offset at ufd_init() */
};

#define UFD_NULL ((struct ufd){.fd = -1, .io_fd = -1})

void ufd_init(struct ufd *ret, int fd, bool write);
/* Closes both descriptors. /dev/null takes the number of the user's, so that it stays occupied. */
void ufd_close(struct ufd *u);
/* Closes any descriptor. /dev/null takes the number of a standard one. */
void ufd_release(int fd);

/*
 * Both return a byte count, 0 at end of file, -EAGAIN to wait for poll(), or another -errno
 * (-EPIPE, -EIO, …).
 */
ssize_t ufd_read(struct ufd *u, void *buf, size_t len);
ssize_t ufd_write(struct ufd *u, const void *buf, size_t len);

/*
 * Rewinds a seekable descriptor, from which @got bytes were read, to @used bytes past its start.
 * Does nothing if another process has moved the offset.
 */
void ufd_give_back(const struct ufd *u, off_t got, off_t used);

#endif
