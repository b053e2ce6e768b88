/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the clocks. Deadlines and durations use the monotonic one. */
#ifndef MOSIX_COMMON_CLOCK_H
#define MOSIX_COMMON_CLOCK_H

#include <stdint.h>
#include <sys/types.h>
#include <time.h>

/* Return the monotonic time in nanoseconds, microseconds and milliseconds. */
int64_t clock_nsec(void);
int64_t clock_usec(void);
int64_t clock_ms(void);
/* Returns the time of another @clock in nanoseconds, or 0 if it cannot be read. */
int64_t clock_read_nsec(clockid_t clock);
/* Returns the CPU time of process @pid in microseconds, or 0 if there is no such process. */
uint64_t clock_cpu_usec(pid_t pid);
/* Returns the monotonic time @ms from now, for pthread_cond_clockwait() and its relatives. */
struct timespec clock_deadline(int64_t ms);

#endif
