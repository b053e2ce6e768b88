/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * criu saves a process's pending signals early in a dump. A signal that comes later is not in the
 * images, but the frozen process still has it. The source's worker looks for such signals.
 *
 * Before its vote, one of them fails the move. Those that come later follow the job
 * (job/guest/move/passed_signals.c).
 *
 * The functions take the images of the job in @cgroup, whose dump began at @begun_ms. They return
 * 0, or a negative errno with a message in @e if they have one.
 */
#ifndef MOSIX_CKPT_STATE_LATE_SIGNALS_H
#define MOSIX_CKPT_STATE_LATE_SIGNALS_H

#include <stdint.h>
#include <sys/types.h>

#include "ckpt/process/pending_signals.h"
#include "common/err.h"

/*
 * criu saves timers some milliseconds after the signals. One that expires in between is in neither,
 * so its program would wait for ever. Sets it to expire at once in the image. Fails with -EAGAIN if
 * several timers may have sent the signal.
 */
int late_signals_rearm_timers(const char *cgroup, int images, int64_t begun_ms, struct err *e);
/* After that, fails with -EAGAIN for a pending signal that the restored job would not get. */
int late_signals_check(const char *cgroup, int images, int64_t begun_ms, struct err *e);
/* Returns 1 if the images have @signal pending for the process @pid as a whole, and else 0. */
int late_signals_is_saved(int images, pid_t pid, int signal);

/*
 * Adds to @l the signals that processes have sent to the threads of process @pid, and that the
 * images lack. The threads must be frozen and have no tracer.
 */
int late_signals_collect(struct pending_signals *l, int images, pid_t pid);

#endif
