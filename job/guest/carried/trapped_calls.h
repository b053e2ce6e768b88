/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides, without a look at the job's memory, which held calls concern a carried descriptor. */
#ifndef MOSIX_JOB_GUEST_CARRIED_TRAPPED_CALLS_H
#define MOSIX_JOB_GUEST_CARRIED_TRAPPED_CALLS_H

#include "common/system/held_call.h"
#include "job/guest/carried/carried.h"

/* Returns the descriptor that the job cannot use so on this node, or -1. */
int trapped_call_find_use(const struct carried *c, const struct held_call *call);
/* Returns the entry of the kept descriptor that is the call's first argument, or NULL. */
const struct carried_entry *trapped_call_find_kept(const struct carried *c,
						   const struct held_call *call);
/* If a stat shim asks about the stand-in of a kept descriptor, returns its entry; or NULL. */
const struct carried_entry *trapped_call_find_seen(const struct carried *c,
						   const struct held_call *call);
/* True if the job cannot wait here for input from the descriptor with this name in /proc. */
bool trapped_call_is_deaf(const struct carried *c, const char *name);
/* True if the caller handles a signal that may come again and again. */
bool trapped_call_is_risky(const struct held_call *call);
/* Notes a call that a trap has held although it has none of their descriptors as an argument. */
void trapped_call_note_vain(struct carried *c, const struct held_call *call);

/* True if the judge must look at the path of the call. */
bool trapped_call_may_name_kept(const struct carried *c, const struct held_call *call);
/* True for a lock that may guard a kept descriptor. It could not come home while others wait. */
bool trapped_call_takes_turn(const struct carried *c, const struct held_call *call);

enum socket_use {
	SOCKET_USE_NONE, /* it is no call that the filter holds only for stand-ins */
	SOCKET_USE_HARMLESS,
	SOCKET_USE_ACCEPT,
	SOCKET_USE_DOUBT, /* the judge must look at it */
	SOCKET_USE_NEEDS_HOME,
};

enum socket_use trapped_call_sort(const struct carried *c, const struct held_call *call);
/* For a getsockopt(), gives the real peer of its socket. Returns false if that is not known yet. */
bool trapped_call_find_peer(const struct carried *c, const struct held_call *call,
			    struct ucred *ret_peer);

#endif
