/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names of a job's unix sockets. When criu restores a socket it removes the name and binds a new
 * socket to it. Home's directories are the same for both copies, so a job that stays after all
 * could not be reached any more. Therefore the socket steps aside in each directory while a move is
 * under way: NAME becomes .mosix-aside.NAME, and NAME a second name of it.
 *
 * All of them change names with the rights of the process that has the socket, and leave alone what
 * they may not change. @init: the job's first process, whose view of the mounts counts.
 */
#ifndef MOSIX_CKPT_STATE_NAMED_SOCKETS_H
#define MOSIX_CKPT_STATE_NAMED_SOCKETS_H

#include <stdbool.h>
#include <sys/types.h>

#define NAMED_SOCKETS_ASIDE ".mosix-aside."

/* Was this socket bound to a name that it has no longer? */
bool named_sockets_is_nameless(int fd);
/* criu has saved the job, and the other copy is not restored yet. */
void named_sockets_aside(pid_t init, const char *cgroup);
/* The job stays: what the other copy has taken is given back. That may still be at it, so the
 * sockets stay aside. */
void named_sockets_mend(pid_t init, const char *cgroup);
/* No other copy can be there: each socket gets its one name back. */
void named_sockets_back(pid_t init, const char *cgroup);
/* The job has left: its names belong to the other copy. */
void named_sockets_leave(pid_t init, const char *cgroup);

#endif
