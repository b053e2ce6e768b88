/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Invitations to join the cluster. mosixd keeps a letter, a text that mosixctl supplies, for the
 * one machine that knows the token (common/net/join_token.h). That machine connects to the node's
 * port, and the TLS handshake proves to each side that the other knows the token. The letter is
 * delivered once and then erased.
 */
#ifndef MOSIX_DAEMON_CLUSTER_INVITE_H
#define MOSIX_DAEMON_CLUSTER_INVITE_H

#include <stdint.h>

#include "common/net/preamble.h"
#include "proto/mosix.pb-c.h"

struct mosixd;
struct requester;

/* Stores a letter for m->value seconds. Only root on this node may ask. */
void invite_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m);
/* Serves a machine that asks for the invitation @id. Takes ownership of @fd. */
void invite_accept(struct mosixd *d, const uint8_t id[PREAMBLE_TOKEN], int fd);

#endif
