/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries a job's connections to the system log, which the C library keeps open. criu saves no
 * socket whose peer lies outside the job. So the worker disconnects them for the dump, and the copy
 * that goes on gets them connected to its /dev/log again. They are datagram sockets, and the job is
 * frozen meanwhile, so it notices nothing. Only if criu ends during the dump, the job may run for a
 * moment without its connection, as when the log restarts.
 */
#ifndef MOSIX_CKPT_SOCKETS_LOG_SOCKETS_H
#define MOSIX_CKPT_SOCKETS_LOG_SOCKETS_H

#include "common/pack.h"

/* Where the guest listens in the job (job/guest/system_log.h). */
#define LOG_SOCKET_OF_GUEST "/run/mosix.log"

bool log_socket_is(int fd);
/* Fills the empty @ret with a sorted list of the sockets. Returns 0 or a negative errno. */
int log_sockets_disconnect(const char *cgroup, struct packer *ret);
/* Takes such a list. A socket stays unconnected if the job has no /dev/log any more. */
void log_sockets_connect(const char *cgroup, const uint8_t *list, size_t len);
/* The guest calls this before a thaw, to undo its worker's work. Returns 0 or a negative errno. */
int log_sockets_reconnect(char *cgroup);

#endif
