/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a restored job at home the open file description in which the server keeps its flock or its
 * open file description locks. It takes the place of the one that criu has opened. So the locks are
 * never released, and it does not matter who else has the file open or waits for them.
 *
 * The server keeps its own descriptor until the old copy ends. So the outcome of the move needs no
 * message.
 */
#ifndef MOSIX_CKPT_LOCKS_ADOPTION_H
#define MOSIX_CKPT_LOCKS_ADOPTION_H

#include <sys/types.h>

/*
 * Makes @description ready to replace the descriptor @number of process @pid in @cgroup: gives it
 * the same offset and flags. @is_written says that the server writes through it, so O_APPEND may
 * not change. Returns 0 or a negative errno: -EMEDIUMTYPE if it is another file, or was opened in
 * another way.
 */
int adoption_prepare(const char *cgroup, pid_t pid, int number, int description, bool is_written);
/* Replaces the descriptor. Call it inside thread_stops_call(). Returns 0 or a negative errno. */
int adoption_replace(pid_t pid, int number, int description);

#endif
