/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets a write() or send() go on that a freeze has cut short. Linux ends such a call if it waits at
 * a pipe, socket or terminal and has written a part. Programs that handle no signal need not expect
 * that, and some drop the rest, such as "python3 -u".
 *
 * The thread writes the rest from a few instructions in the padding behind glibc's code, which add
 * up both results. criu carries them like any changed page, so they work on every node.
 */
#ifndef MOSIX_CKPT_PROCESS_SHORT_WRITES_H
#define MOSIX_CKPT_PROCESS_SHORT_WRITES_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/user.h>

/* True if a freeze can cut this call of thread @tid short. */
bool short_write_is_possible(pid_t tid, uint64_t nr, uint64_t fd, uint64_t size);
/*
 * If the stopped thread returns from such a call, changes its memory and @r so that it goes on, and
 * returns true. The caller must then set the registers.
 */
bool short_write_continue(pid_t tid, struct user_regs_struct *r);

#endif
