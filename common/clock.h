/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The monotonic clock, which all programs use for deadlines and durations. */
#ifndef MOSIX_COMMON_CLOCK_H
#define MOSIX_COMMON_CLOCK_H

#include <stdint.h>

/* Return the monotonic time in microseconds and in milliseconds. */
int64_t clock_usec(void);
int64_t clock_ms(void);

#endif
