/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and sets the offsets that a time namespace adds to its kernel's CLOCK_MONOTONIC and
 * CLOCK_BOOTTIME. The second also applies to /proc/uptime and to the start times in /proc.
 */
#ifndef MOSIX_COMMON_SYSTEM_TIME_NAMESPACE_H
#define MOSIX_COMMON_SYSTEM_TIME_NAMESPACE_H

#include <stdint.h>

/* Those of the namespace that the caller's children get. A kernel without any lacks the file. */
#define OWN_TIME_OFFSETS "/proc/self/timens_offsets"

/* Readings of the two clocks, or their offsets. */
struct clock_times {
	int64_t monotonic_ns, boottime_ns;
};

/* Returns @t + @to - @from. Numbers that no clock can have wrap around. */
struct clock_times clock_times_shift(struct clock_times t, struct clock_times from,
				     struct clock_times to);
struct clock_times clock_times_max(struct clock_times a, struct clock_times b);

/*
 * These return 0 or a negative errno. @path has the format of /proc/PID/timens_offsets. The kernel
 * takes offsets only until the first process enters the namespace.
 */
int time_offsets_read(const char *path, struct clock_times *ret);
int time_offsets_write(const char *path, int open_flags, struct clock_times offsets);
/* Takes the caller, which must have only one thread, into a new namespace. */
int time_namespace_enter_new(struct clock_times offsets);

#endif
