/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The internals that plain and TLS streams share, for stream*.c only. The table of operations keeps
 * GnuTLS out of programs that use only plain streams.
 */
#ifndef MOSIX_COMMON_NET_STREAM_OPS_H
#define MOSIX_COMMON_NET_STREAM_OPS_H

#include <errno.h>

#include "common/net/stream.h"
#include "common/net/tls_record.h"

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
	int wait_fd; /* see stream_wait_fd(); -1 for @fd */
	bool local;  /* AF_UNIX: descriptors can be passed */
	int fds[STREAM_FDS_MAX];
	unsigned int fd_count;
	const struct stream_guard *guard; /* or NULL */
	uid_t peer;
	void *tls; /* the state of either kind of TLS stream */
};

/* Takes ownership of @fd, even on failure. */
int stream_new(struct stream **ret, int fd, const struct stream_ops *ops);

/* True for the errors with which TCP gives up: a timeout, or the last routing error. */
static inline bool stream_is_silence(int error)
{
	return error == ETIMEDOUT || error == EHOSTUNREACH || error == ENETUNREACH;
}

struct tls_secrets {
	uint8_t client[TLS_SECRET_SIZE], server[TLS_SECRET_SIZE];
	unsigned int count; /* 2 once both are there */
};

/*
 * Makes a new stream of stream_new_tls() serve for the handshake only. It writes the first secrets
 * of both directions to @to, and sends nothing when it is freed.
 */
void stream_tls_export_secrets(struct stream *s, struct tls_secrets *to);
/*
 * True if tls_record.h can continue that stream after its handshake: both secrets are there, the
 * connection has the version and the cipher that tls_record.h implements, and GnuTLS has neither
 * sent nor received a record under those secrets.
 */
bool stream_tls_can_hand_over(const struct stream *s);

#endif
