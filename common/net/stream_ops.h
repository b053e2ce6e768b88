/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The internals that plain and TLS streams share, for stream.c and stream_tls.c only. The table of
 * operations keeps GnuTLS out of programs that use only plain streams.
 */
#ifndef MOSIX_COMMON_NET_STREAM_OPS_H
#define MOSIX_COMMON_NET_STREAM_OPS_H

#include "common/net/stream.h"

struct stream_ops {
	int (*handshake)(struct stream *s);
	ssize_t (*read)(struct stream *s, void *buf, size_t len);
	ssize_t (*write)(struct stream *s, const void *buf, size_t len);
	size_t (*pending)(const struct stream *s);
	/* Releases everything except the descriptor. */
	void (*done)(struct stream *s);
};

struct stream {
	const struct stream_ops *ops;
	int fd;
	bool local; /* AF_UNIX: descriptors can be passed */
	int fds[STREAM_FDS_MAX];
	unsigned int fd_count;
	void *tls; /* struct tls, see stream_tls.c */
};

/* Takes ownership of @fd, even on failure. */
int stream_new(struct stream **ret, int fd, const struct stream_ops *ops);

#endif
