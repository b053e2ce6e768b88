/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets a write(), writev(), send() or sendmsg() go on that a freeze has cut short. Linux ends such
 * a call if it waits at a pipe, socket or terminal and has written a part. Programs that handle no
 * signal need not expect that, and some drop the rest, such as "python3 -u". The same holds for
 * recv() with MSG_WAITALL, and for a long read() of /dev/zero or /dev/urandom, as in dd.
 *
 * The thread writes the rest from a few instructions, which add up the results. They lie in the
 * padding behind glibc's code, or else in a page of their own, for which the job must be thawed.
 * criu carries them like any changed page, so they work on every node.
 */
#ifndef MOSIX_CKPT_PROCESS_SHORT_WRITES_H
#define MOSIX_CKPT_PROCESS_SHORT_WRITES_H

#include <stdint.h>
#include <sys/types.h>
#include <sys/user.h>

#define SHORT_WRITE_LACKS_PAGE 2

/* True if a freeze can cut this call of thread @tid short. @args are its first four or more. */
bool short_write_is_possible(pid_t tid, uint64_t nr, const uint64_t *args);
/*
 * If the stopped thread returns from such a call, changes its memory and @r so that it goes on, and
 * returns 1. The caller must then set the registers. Otherwise returns 0 or SHORT_WRITE_LACKS_PAGE.
 */
int short_write_continue(pid_t tid, struct user_regs_struct *r);
/* Gives the process that page, within thread_stops_call(). Fails only if that has harmed it. */
int short_write_add_page(pid_t pid, pid_t tid);

#endif
