/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Protects the names of a job's unix sockets during a move; the worker and the guest call this.
 * When criu restores a socket, it removes the name and binds a new socket to it. Both copies see
 * the same directories of the home node, so a job that stays after all would become unreachable.
 * Therefore each socket is renamed to .mosix-aside.NAME during a move, and NAME becomes a hard link
 * to it.
 *
 * The functions change names with the rights of the process that holds the socket, and skip names
 * that it may not change. Paths are resolved in the mounts of @init, the job's first process.
 */
#ifndef MOSIX_CKPT_SOCKETS_NAMED_SOCKETS_H
#define MOSIX_CKPT_SOCKETS_NAMED_SOCKETS_H

#include <sys/types.h>

/* True if the socket was bound to a name that has since been removed. */
bool named_sockets_is_nameless(int fd);
/* True if the O_PATH descriptor @file is a socket that no process on this node has open. */
bool named_sockets_is_dead(int file);
/* Renames the sockets aside. Call it after the dump, before the other copy is restored. */
void named_sockets_move_aside(pid_t init, const char *cgroup);
/*
 * Takes back the names that the other copy has taken, when the job stays. The sockets keep their
 * aside names too, because that copy's restore may still be running.
 */
void named_sockets_relink(pid_t init, const char *cgroup);
/* Gives each socket its single original name back. Call it only when no other copy can exist. */
void named_sockets_move_back(pid_t init, const char *cgroup);
/* Removes the aside names after the job has left. The original names belong to the other copy. */
void named_sockets_remove_aside(pid_t init, const char *cgroup);

#endif
