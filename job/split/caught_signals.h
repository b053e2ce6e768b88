/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The part of mosix-far.so that notes which signals a thread has handled. A wait for something at
 * home consists of many calls, and must end even if a handler has run between two of them.
 *
 * It would not do to block signals between those calls. The kernel would then give a signal to
 * another thread, while Python runs its handlers only when the wait of its main thread ends.
 */
#ifndef MOSIX_JOB_SPLIT_CAUGHT_SIGNALS_H
#define MOSIX_JOB_SPLIT_CAUGHT_SIGNALS_H

#include <stdint.h>

/* Begins a wait of this thread. A handler may wait too, so pass the result on at the end. */
uint64_t caught_signals_begin(void);
void caught_signals_end(uint64_t earlier);
/* True if a handler has run since the beginning. If the wait @restarts, SA_RESTART excuses one. */
bool caught_signals_interrupt(bool restarts);

#endif
