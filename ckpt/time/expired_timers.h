/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * criu saves a process's pending signals first, and its timers some milliseconds later. A timer
 * that expires in between is in neither, so its program would wait for ever. The frozen process
 * still has that signal. The source's worker therefore sets the timer in the image to expire at
 * once.
 */
#ifndef MOSIX_CKPT_TIME_EXPIRED_TIMERS_H
#define MOSIX_CKPT_TIME_EXPIRED_TIMERS_H

#include <stdint.h>

#include "common/err.h"

/*
 * Corrects the images of the job in @cgroup, whose dump began at @begun_ms. Fails with -EAGAIN if
 * several timers may have sent such a signal.
 */
int expired_timers_rearm(const char *cgroup, int images, int64_t begun_ms, struct err *e);

#endif
