/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maps a copy's state on the wire to that of the hand-over machines and back (copy_state.h). */
#include "daemon/copies/copy_state.h"

#include "common/array.h"

static const struct {
	Mosix__GuestState wire;
	enum handover_copy copy;
	const char *name;
} states[] = {
	{MOSIX__GUEST_STATE__GUEST_STARTING, HANDOVER_COPY_STARTING, "starting"},
	{MOSIX__GUEST_STATE__GUEST_RUNNING, HANDOVER_COPY_RUNNING, "running"},
	{MOSIX__GUEST_STATE__GUEST_DUMPING, HANDOVER_COPY_DUMPING, "dumping"},
	{MOSIX__GUEST_STATE__GUEST_DUMPED, HANDOVER_COPY_DUMPED, "dumped"},
	{MOSIX__GUEST_STATE__GUEST_RESTORING, HANDOVER_COPY_RESTORING, "restoring"},
	{MOSIX__GUEST_STATE__GUEST_READY, HANDOVER_COPY_READY, "ready"},
	{MOSIX__GUEST_STATE__GUEST_ENDED, HANDOVER_COPY_ENDED, "ended"},
};

enum handover_copy copy_state(Mosix__GuestState state)
{
	for (size_t i = 0; i < ARRAY_SIZE(states); i++)
		if (states[i].wire == state)
			return states[i].copy;
	return HANDOVER_COPY_UNKNOWN;
}

Mosix__GuestState wire_state_of(enum handover_copy copy, Mosix__GuestState fallback)
{
	for (size_t i = 0; i < ARRAY_SIZE(states); i++)
		if (states[i].copy == copy)
			return states[i].wire;
	return fallback;
}

const char *wire_state_name(Mosix__GuestState state)
{
	for (size_t i = 0; i < ARRAY_SIZE(states); i++)
		if (states[i].wire == state)
			return states[i].name;
	return "unknown";
}
