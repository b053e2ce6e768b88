/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Until the guest has taken a call that the tether holds, a signal handler can make it fail with
 * EINTR (doc/tether.md, "Signals"). A *repeat shim* (ckpt/process/shims.h) makes such a call again,
 * if its number and arguments show that it cannot wait. It has had no effect, so the program sees
 * what it would have seen after a signal just before the call.
 *
 * Any other call is made at its site, where pthread_cancel() and debuggers expect a waiting thread.
 * The exception is flock(), which is no point of cancellation: it is tried again without a wait.
 */
#ifndef MOSIX_CKPT_FILES_REPEAT_SHIM_H
#define MOSIX_CKPT_FILES_REPEAT_SHIM_H

#include "ckpt/files/repeat_shim_layout.h"
#include "ckpt/process/shims.h"

/*
 * Makes a shim of the empty, executable page at @page, and leads the calls of glibc there. The shim
 * passes those for which it has no rule to the entry @next of another. @process is a result of
 * shims_find(), and none of its threads may run. Returns 0, also if its glibc is unknown or absent,
 * or a negative errno. The process works after any error.
 */
int repeat_shim_add(const struct shims *process, uint64_t page, uint64_t next);

#endif
