/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Guesses whether a job's processes use System V IPC. The caller is in their ipc namespace. */
#ifndef MOSIX_CKPT_MOVABLE_HOME_IPC_H
#define MOSIX_CKPT_MOVABLE_HOME_IPC_H

#include <sys/types.h>

/* True if an object that @uid may change was made or used at the time @since or later. */
bool home_ipc_has_objects(uid_t uid, time_t since);
/* True if anybody has just used a semaphore or queue that @uid may change. */
bool home_ipc_is_busy(uid_t uid);
/*
 * False if the end of process @pid would certainly change no semaphore. A process cannot take along
 * what SEM_UNDO has noted for it. The answer is sharper if the caller has never had threads.
 */
bool home_ipc_may_undo(pid_t pid, uid_t uid);

#endif
