/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names the messages of a hand-over, for the checker's traces and the machines' unit tests. */
#ifndef MOSIX_TEST_SIM_MESSAGE_NAMES_H
#define MOSIX_TEST_SIM_MESSAGE_NAMES_H

#include "policy/handover/handover.h"

static inline const char *handover_msg_name(enum handover_msg msg)
{
	switch (msg) {
	case HANDOVER_MSG_PREPARE:
		return "MovePrepare";
	case HANDOVER_MSG_PREPARED:
		return "MovePrepareResult";
	case HANDOVER_MSG_BEGIN:
		return "MoveBegin";
	case HANDOVER_MSG_DUMPED:
		return "MoveDumped";
	case HANDOVER_MSG_READY:
		return "MoveReady";
	case HANDOVER_MSG_FAILED:
		return "MoveFailed";
	case HANDOVER_MSG_DECISION:
		return "MoveDecision";
	case HANDOVER_MSG_FINISHED:
		return "MoveFinished";
	case HANDOVER_MSG_QUERY:
		return "MoveQuery";
	case HANDOVER_MSG_PROGRESS:
		return "MoveProgress";
	}
	return "?";
}

#endif
