/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Invitations: a letter that waits here for one machine which knows the token
 * (common/net/join_token.h). The machine connects to the node's port, the handshake proves to both
 * that the other knows the token, and the letter is gone as soon as that is done.
 */
#ifndef MOSIX_DAEMON_CLUSTER_INVITE_H
#define MOSIX_DAEMON_CLUSTER_INVITE_H

#include "common/net/preamble.h"
#include "proto/mosix.pb-c.h"
#include <stdint.h>

struct mosixd;
struct requester;

/* Keeps a letter for a time; for root of this node alone. */
void invite_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m);
/* A machine asks for the letter that has this name. Takes @fd. */
void invite_accept(struct mosixd *d, const uint8_t id[PREAMBLE_TOKEN], int fd);

#endif
