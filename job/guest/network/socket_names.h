/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * After an aborted move each of the job's named sockets keeps a second name until the other copy
 * can no longer remove the first (ckpt/sockets/named_sockets.h). This module then restores the
 * single name. A child process does that, because home's files may hang and the guest must not.
 */
#ifndef MOSIX_JOB_GUEST_NETWORK_SOCKET_NAMES_H
#define MOSIX_JOB_GUEST_NETWORK_SOCKET_NAMES_H

#include "job/guest/job_copy.h"

struct socket_names;

struct socket_names *socket_names_new(const struct job_copy *copy);
/*
 * Schedules the restoring of the names after a move. It must wait, because the other copy may still
 * change the job's directories for a moment.
 */
void socket_names_schedule(struct socket_names *s);
/* Cancels that when a new move begins, whose worker takes over. */
void socket_names_stop(struct socket_names *s);
/* A move must wait while this is true. */
bool socket_names_is_busy(const struct socket_names *s);
/* Removes the second names of the source's sockets. Call it after the commit, before the thaw. */
void socket_names_arrive(struct socket_names *s);

#endif
