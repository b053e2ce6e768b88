/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Signs of life of criu. */
#include "ckpt/criu/criu_progress.h"

#define BEATS_MAX 120u
#define BEAT_USEC (PULSE_MS * 1000 / 100)

bool pulse_beats(struct pulse *p, int64_t now_ms, uint64_t used_usec)
{
	uint64_t before = p->used_usec;
	bool first = !p->felt_ms;

	if (now_ms - p->felt_ms < PULSE_MS)
		return false;
	p->felt_ms = now_ms;
	p->used_usec = used_usec;
	if (first || used_usec < before + BEAT_USEC || p->beats >= BEATS_MAX)
		return false;
	p->beats++;
	return true;
}
