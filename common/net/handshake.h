/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The handshake of a bulk stream. Until it is over, the peer may be anybody, so root does not read
 * the socket: it lends it to mosix-handshake, which has no rights, and gets the secrets back. A
 * process makes the handshake itself if it is not root, or if no mosixd has offered that helper.
 */
#ifndef MOSIX_COMMON_NET_HANDSHAKE_H
#define MOSIX_COMMON_NET_HANDSHAKE_H

#include "common/config/settings.h"
#include "common/net/stream_ops.h"

#define HANDSHAKE_SOCK CONF_RUN "/handshake.sock"

struct handshake;

/*
 * For a program in a job, which cannot reach mosix-handshake: from now on root forks such a helper
 * for each handshake. The caller must have one thread, and ignore SIGCHLD.
 */
void handshake_fork_helpers(void);

/* Borrows @fd. The other arguments are those of stream_new_tls(). */
int handshake_new(struct handshake **ret, int fd, bool server, const char *identity,
		  const uint8_t key[STREAM_KEY_SIZE]);
struct handshake *handshake_free(struct handshake *h);
/* Returns as stream_handshake() does, and fills @ret when it is done. */
int handshake_advance(struct handshake *h, struct tls_secrets *ret);
/* Returns the descriptor for which handshake_advance() waits, or -1 if that is the socket. */
int handshake_fd(const struct handshake *h);

/* For mosix-handshake: answers the one request on the connection @sk. Blocks. */
void handshake_serve(int sk);

#endif
