/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives the job home's users and groups. The C library asks nscd before any other source, so the
 * guest listens at nscd's socket in the job's /run, and sends each lookup to home until an answer
 * comes. It closes the connection of any other request, and the library then uses its own modules.
 *
 * A move carries nothing of this module. It waits for a moment at which every lookup has its
 * answer (ckpt/sockets/name_service.h).
 */
#ifndef MOSIX_JOB_GUEST_USER_NAMES_H
#define MOSIX_JOB_GUEST_USER_NAMES_H

#include "job/guest/daemon_connection.h"

struct user_names;

struct user_names *user_names_new(const struct job_copy *copy, struct daemon_connection *daemon);
/* Starts to listen in the copy's container. Returns 0 or a negative errno. */
int user_names_listen(struct user_names *n, struct err *e);
void user_names_on_reply(struct user_names *n, const Mosix__NameLookup *m);

#endif
