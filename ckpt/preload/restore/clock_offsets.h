/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file through which the worker gives clock_offsets.c the offsets of the job's clocks. */
#ifndef MOSIX_CKPT_PRELOAD_RESTORE_CLOCK_OFFSETS_H
#define MOSIX_CKPT_PRELOAD_RESTORE_CLOCK_OFFSETS_H

/*
 * In the format of /proc/PID/timens_offsets. The destination's worker and its criu have a /tmp of
 * their own, which no other process sees.
 */
#define CLOCK_OFFSETS_FILE "/tmp/mosix-clock-offsets"

#endif
