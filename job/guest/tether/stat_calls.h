/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Serves the held calls that concern a stat shim (ckpt/files/stat_shim.h), in an inspector of its
 * own, because each new program waits for it:
 *
 * - A call from outside a shim is made again through one, which the process gets if it has none.
 *   The call's site is patched if its form allows that and all other threads are idle, so that it
 *   is not held again.
 * - glibc's loader calls set_tid_address() before the program can handle a signal or start a
 *   thread. All calls of glibc are patched then, also for ckpt/files/repeat_shim.h, and a Python
 *   in a child gets mosix-far.so.
 * - A shim gets the answers to its questions, and this node's token if it has another.
 *
 * If the process can get no shim, or its shim cannot be written, the call waits until that
 * succeeds or the job is at home. It fails if the job itself traces the process.
 *
 * A thread is traced for a moment, so this inspector does not die with the guest.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_STAT_CALLS_H
#define MOSIX_JOB_GUEST_TETHER_STAT_CALLS_H

#include "common/err.h"
#include "common/system/held_call.h"
#include "job/guest/inspector.h"

struct stat_call {
	struct held_call what;
	uint64_t address; /* behind its `syscall` instruction */
	pid_t guest;      /* who has the listener */
	int listener;
	uint64_t id;
};

/* If the inspector has not ended the call's wait, it wants to be asked again later. */
struct stat_outcome {
	int error;       /* why the call has not got home's numbers, as a negative errno; or 0 */
	bool needs_home; /* so it has to wait; otherwise it has gone on with this node's numbers */
	bool must_fail;  /* it would wait for ever, for a tracer that waits for it */
	bool is_spent;   /* it still traces a thread that does not stop, so it must be stopped */
};

bool stat_call_is_known(int number);
/* Puts such an error into words. -EBUSY stands for a tether that could not be installed. */
const char *stat_call_explain(int error);

/* Tries out whether a program that starts here can get a shim. Returns 0 or a negative errno. */
int stat_calls_check_node(struct err *e);

/* Takes a struct stat_call, and gives a struct stat_outcome. */
extern const struct inspection stat_calls;

#endif
