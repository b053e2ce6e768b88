/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the deputy make a call on a kept descriptor when the job cannot come home for it. The very
 * thread that waits may be what prevents the move, as with a lock or a half-read directory.
 *
 * A freeze makes the thread start its call again. The result waits for that, so it is made once.
 */
#ifndef MOSIX_JOB_GUEST_CARRIED_KEPT_CALLS_H
#define MOSIX_JOB_GUEST_CARRIED_KEPT_CALLS_H

#include "common/system/held_call.h"
#include "job/guest/carried/carried.h"

bool kept_call_can_be_made(const struct held_call *call);
/*
 * True if the deputy should make it even though the job could come home: it reads, writes or
 * seeks in a regular file or asks for its status, the job does not do that too often, and neither a
 * signal nor a limit is likely to change the result. Counts the call then.
 */
bool kept_call_spares_pull(struct carried *c, const struct held_call *call);
/* If a stat shim asks about a relayed file, returns the deputy's descriptor of it; else -1. */
int kept_call_find_relayed(const Mosix__JobSpec *spec, const struct held_call *call);
/* Takes a call that has just arrived. Returns true if the deputy has been asked for it before. */
bool kept_call_resume(const struct held_call *call);

enum kept_call_state {
	KEPT_CALL_ASKED,
	KEPT_CALL_DONE,
	KEPT_CALL_UNMADE, /* it would wait, or cannot be sent; the job could still make it at home
			   */
};

/* Call it each time before the loop waits, until the call is done. */
enum kept_call_state kept_call_advance(struct carried *c, const struct job_copy *copy,
				       const struct held_call *call, int64_t *ret_result);
/*
 * False while a thread of the frozen job has yet to get its result. New calls then pause for a
 * moment. A result that has waited in vain for some seconds is dropped, with a warning.
 */
bool kept_calls_let_go(struct daemon_connection *daemon);

#endif
