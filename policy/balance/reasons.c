/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives each reason for a decision its name and its sentence. balance.h declares the functions. */
#include "policy/balance/balance.h"

static const struct {
	const char *name, *sentence;
} reasons[BALANCE_REASONS] = {
	[BALANCE_NOTHING] = {"nothing", "No other node is better for the job"},
	[BALANCE_LOAD] = {"load", "The job costs less on another node"},
	[BALANCE_MEMORY] = {"memory", "The job's node is running out of memory"},
	[BALANCE_OWNER] = {"owner", "The job has to make room for the work of the node's owner"},
	[BALANCE_DRAIN] = {"drain", "The job's node is being drained"},
	[BALANCE_FILES] = {"files", "The job works on files of another node, or talks to it"},
	[BALANCE_HOME] = {"home", "The job starts at home, where the load is low"},
	[BALANCE_BEST] = {"best", "The job starts on the node where it costs least"},
	[BALANCE_ONLY] = {"only",
			  "The job starts where it can, as no node with more room will take it"},
	[BALANCE_STAYS_LOCKED] = {"locked", "The job stays because it is locked to its node"},
	[BALANCE_STAYS_RESIDENCY] = {"residency", "The job stays because it has only just arrived"},
	[BALANCE_STAYS_COST] = {"cost", "The job stays because a move would gain too little"},
	[BALANCE_STAYS_YOUNG] =
		{"young", "The job stays because it has not run long enough for a move to pay off"},
	[BALANCE_STAYS_NOWHERE] = {"nowhere", "The job stays because no other node may take it"},
	[BALANCE_STAYS_BUSY] = {"busy",
				"The job stays for now because another job is leaving its node"},
	[BALANCE_STAYS_UNMOVABLE] = {"unmovable", "The job stays because it could not move"},
	[BALANCE_STAYS_OFF] = {"off", "The job stays because balancing is off on its node"},
	[BALANCE_STAYS_LISTENS] = {"listens", "The job stays where its clients find it"},
	[BALANCE_STAYS_PULLED] =
		{"pulled",
		 "The job stays at home for a while, because it has needed something there"},
	[BALANCE_ROOM] = {"room", "A waiting job needs the job's room"},
};

const char *balance_reason_name(enum balance_reason r)
{
	return (unsigned int)r < BALANCE_REASONS ? reasons[r].name : "unknown";
}

const char *balance_reason_sentence(uint32_t r)
{
	return r < BALANCE_REASONS ? reasons[r].sentence
				   : "The reason is unknown to this version of MOSIX";
}
