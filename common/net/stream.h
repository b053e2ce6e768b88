/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A byte stream over a socket, either plain or TLS 1.3 with a pre-shared key; channels (channel.h),
 * image transfers and /mfs run on top of it. Streams are non-blocking, so that an event loop can
 * drive them. The *_full calls block in poll() and are meant for workers and tools. One thread may
 * read while another writes.
 *
 * The TLS streams are in stream_tls.c, stream_bulk_tls.c and the library common-tls, so that other
 * programs start without GnuTLS. The rest is in stream.c.
 *
 * TLS uses GnuTLS with ECDHE-PSK and AES-128-GCM only. If a stream ends without close_notify,
 * reading returns -ECONNRESET, or -ETIMEDOUT if TCP timed out, so that a cut connection is never
 * mistaken for an orderly end.
 */
#ifndef MOSIX_COMMON_NET_STREAM_H
#define MOSIX_COMMON_NET_STREAM_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#define STREAM_KEY_SIZE 32
#define STREAM_IDENTITY_MAX 64
#define STREAM_FDS_MAX 4

struct stream;

enum {
	_STREAM_E_SUCCESS,
	STREAM_E_WANT_READ,  /* try again when readable */
	STREAM_E_WANT_WRITE, /* try again when writable */
};

/* Takes ownership of @fd, even on failure, and makes it non-blocking. */
int stream_new_plain(struct stream **ret, int fd);
/* @identity names the key (ASCII) and must be the same at both ends. */
int stream_new_tls(struct stream **ret, int fd, bool server, const char *identity,
		   const uint8_t key[STREAM_KEY_SIZE]);
/*
 * The same protocol at half the CPU time per byte. Bulk data takes half a megabyte of memory. Root
 * uses only this kind, because it leaves the handshake to a helper (handshake.h).
 */
int stream_new_bulk_tls(struct stream **ret, int fd, bool server, const char *identity,
			const uint8_t key[STREAM_KEY_SIZE]);
/*
 * Closes the stream at once, and sends close_notify if that does not block. Accepts and returns
 * NULL.
 */
struct stream *stream_free(struct stream *s);
void stream_freep(struct stream **s);

/* Takes the closes that a peer could make wait, for an owner that must never block. */
struct stream_guard {
	void (*close_passed)(int fd, uid_t peer); /* also gets -1 */
	void (*close_socket)(int fd, uid_t peer);
	bool (*may_read)(uid_t peer); /* if not, a read fails with -EMFILE */
};
/* Guards a plain stream. Of the descriptors that arrive, it then keeps only AF_UNIX sockets. */
void stream_set_guard(struct stream *s, const struct stream_guard *guard, uid_t peer);
/* Closes a descriptor that has come from the peer, or was meant for it. Returns -1. */
int stream_close_passed(const struct stream *s, int fd);

int stream_fd(const struct stream *s);
/* Returns the descriptor to wait for, which is another one while a helper makes the handshake. */
int stream_wait_fd(const struct stream *s);
bool stream_is_tls(const struct stream *s);
bool stream_passes_fds(const struct stream *s);

/*
 * Advances the handshake. Returns 0 when it is done (at once for a plain stream), STREAM_E_*, or a
 * negative errno; -EACCES means a wrong key or identity.
 */
int stream_handshake(struct stream *s);

/*
 * Returns the number of bytes read, 0 at an orderly end, -EAGAIN if nothing is available, or
 * another negative errno if the stream is broken. On an AF_UNIX socket it also queues passed
 * descriptors, up to STREAM_FDS_MAX, and closes any further ones.
 */
ssize_t stream_read(struct stream *s, void *buf, size_t len);
/*
 * After -EAGAIN the next call must begin with the same bytes, because TLS has already buffered
 * them.
 */
ssize_t stream_write(struct stream *s, const void *buf, size_t len);
/* Returns more than 0 if a read would get bytes that poll() does not report. */
size_t stream_pending(const struct stream *s);

/*
 * Sends at least one byte of @buf together with @fd, which stays the caller's. Plain AF_UNIX only.
 */
ssize_t stream_write_fd(struct stream *s, const void *buf, size_t len, int fd);
/* Hands the oldest received descriptor to the caller. Returns -1 if there is none. */
int stream_take_fd(struct stream *s);
unsigned int stream_fd_count(const struct stream *s);

/*
 * Blocking calls. @timeout_ms (-1 = for ever) limits the whole handshake, but each single wait of a
 * read or write. They return 0 or a negative errno, such as -ETIMEDOUT.
 */
int stream_handshake_full(struct stream *s, int timeout_ms);
int stream_read_full(struct stream *s, void *buf, size_t len, int timeout_ms);
int stream_write_full(struct stream *s, const void *buf, size_t len, int timeout_ms);

#endif
