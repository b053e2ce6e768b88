/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries a job's connections to the system log, which the C library keeps open. criu saves no
 * socket whose peer lies outside the job. So it sees them as unconnected
 * (ckpt/preload/dump/hide_log.c), and the new copy gets them connected to its /dev/log. They are
 * datagram sockets, so the job notices nothing.
 */
#ifndef MOSIX_CKPT_SOCKETS_LOG_SOCKETS_H
#define MOSIX_CKPT_SOCKETS_LOG_SOCKETS_H

#include "ckpt/criu/briefing.h"
#include "common/pack.h"

/* Where the guest listens in the job (job/guest/system_log.h). */
#define LOG_SOCKET_OF_GUEST "/run/mosix.log"

bool log_socket_is(int fd);
/* Fills the empty @ret with a sorted list of the sockets. Returns 0 or a negative errno. */
int log_sockets_hide(const char *cgroup, struct briefing *b, struct packer *ret);
/* Takes such a list. A socket stays unconnected if the job has no /dev/log any more. */
void log_sockets_connect(const char *cgroup, const uint8_t *list, size_t len);

#endif
