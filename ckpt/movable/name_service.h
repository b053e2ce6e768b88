/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Connections to the services that know users and groups: SSSD and Samba's winbind. The C library
 * keeps one open in each process that has ever asked, and opens another when it has ended. So a
 * move may end it.
 */
#ifndef MOSIX_CKPT_MOVABLE_NAME_SERVICE_H
#define MOSIX_CKPT_MOVABLE_NAME_SERVICE_H

#include <stdbool.h>
#include <sys/types.h>

/* Is this socket such a connection? */
bool name_service_is(int fd);
/* Does process @pid wait for an answer on descriptor @number, if that is such a connection? */
bool name_service_waits(pid_t pid, int number);
/* Ends those of a frozen job. */
void name_service_end(const char *cgroup);

#endif
