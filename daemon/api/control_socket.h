/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Listens on control.sock, accepts deputies and commands (daemon/base/clients.h) within each user's
 * limits, and routes their messages. Any user may connect, so a caller's uid, gid and groups come
 * from the kernel (SO_PEERCRED, SO_PEERGROUPS) and never from a message.
 */
#ifndef MOSIX_DAEMON_API_CONTROL_SOCKET_H
#define MOSIX_DAEMON_API_CONTROL_SOCKET_H

#include <stdint.h>

#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct copy;
struct mosixd;

int control_socket_new(struct mosixd *d, struct err *e);
void control_socket_free(struct mosixd *d);
/* Serves a connection that the guest of @job has accepted inside that job. */
void control_socket_adopt(struct copy *copy, int *fd);
/* Takes the end of a tunnel that leads to such a connection on another node. */
void control_socket_adopt_away(struct mosixd *d, const Mosix__TunnelOpen *m, int *fd);

#endif
