/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a job a control.sock of its own. The guest only accepts the connections and hands them to
 * mosixd, which so knows from which job each has come. The tether brings a child job home for that,
 * because it may need a deputy there. An automatic child has the socket only at home.
 */
#ifndef MOSIX_JOB_GUEST_FAMILY_FAMILY_SOCKET_H
#define MOSIX_JOB_GUEST_FAMILY_FAMILY_SOCKET_H

#include "common/err.h"
#include "job/guest/daemon_connection.h"

struct family_socket;

struct family_socket *family_socket_new(const struct job_copy *copy,
					struct daemon_connection *daemon);
/* Call it when the container is built. Returns 0 or -errno. */
int family_socket_listen(struct family_socket *f, struct err *e);
/* Hands over the connections that wait, before any later message. */
void family_socket_pass_all(const struct family_socket *f);
void family_socket_before_wait(struct family_socket *f);

#endif
