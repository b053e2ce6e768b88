/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures the speed of a CPU by repeating a fixed piece of work: sorting, multiplying and walking
 * through memory. It counts CPU time, so quotas and other processes hardly affect the result.
 */
#ifndef MOSIX_DAEMON_SAMPLE_SPEED_BENCHMARK_H
#define MOSIX_DAEMON_SAMPLE_SPEED_BENCHMARK_H

#include <stdint.h>

#define SPEED_MIN 100u
#define SPEED_MAX 1000000u

/* Returns the speed; one piece in 0.5 ms gives SPEED_STANDARD. Uses at most 0.2 s of CPU time. */
uint32_t speed_measure(void);

#endif
