/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Is criu at work? It says nothing while it saves or restores processes, and with thousands of them
 * that takes longer than a move may go on without a sign. But it uses processor time.
 */
#ifndef MOSIX_CKPT_CRIU_CRIU_PROGRESS_H
#define MOSIX_CKPT_CRIU_CRIU_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

#define PULSE_MS 5000

struct pulse {
	int64_t felt_ms;
	uint64_t used_usec;
	unsigned int beats;
};

/* @used_usec: processor time so far. True once in PULSE_MS at most, if at least a hundredth of it
 * was used since the last time; and for no longer than ten minutes in all, as nobody knows whether
 * it will ever be done. */
bool pulse_beats(struct pulse *p, int64_t now_ms, uint64_t used_usec);

#endif
