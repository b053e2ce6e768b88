/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The errand is the one held call that the deputy or home is making for the job, or whose result
 * waits for its caller. A freeze makes that call start again, and the repetition gets the result.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_ERRAND_H
#define MOSIX_JOB_GUEST_TETHER_ERRAND_H

#include "common/err.h"
#include "job/guest/daemon_connection.h"
#include "job/guest/tether/deputy_calls.h"

struct errand;

struct errand_result {
	struct held_call what;
	int64_t value;     /* or a negative errno */
	bool is_for_group; /* the call then goes on, for the job's own part of that */
	struct deputy_call call;
};

/* Returns NULL without memory. */
struct errand *errand_new(const struct job_copy *copy, struct daemon_connection *daemon,
			  struct streams *streams);

/* True for a kill() that a proxy makes for a descendant which has left. It needs no judge. */
bool errand_is_from_proxy(const struct errand *e, const struct held_call *call);
bool errand_is_active(const struct errand *e);
/* True if one of the next two may be called. They may still fail to start; try again then. */
bool errand_can_start(const struct errand *e);
void errand_start_call(struct errand *e, const struct held_call *what,
		       const struct deputy_call *call);
void errand_start_kill(struct errand *e, const struct held_call *what, bool is_for_group);

/* Takes LINK_KILLED or LINK_RESULT. Returns true if the job hardly computes between its calls. */
bool errand_take_result(struct errand *e, int64_t result);
void errand_take_name_reply(struct errand *e, const Mosix__NameLookup *m);
void errand_take_kill_answer(struct errand *e, const Mosix__Kill *m);
/* Repeats a request to home, or gives it up if its caller has gone. Call it while it is active. */
void errand_serve(struct errand *e);

/* Returns NULL unless a result waits. */
const struct errand_result *errand_find_result(const struct errand *e);
/* True if @call is the errand's, or its repetition. */
bool errand_is_for(const struct errand *e, const struct held_call *call);
void errand_end(struct errand *e);
/* No call has taken the result. Ends the errand unless one may still come. */
void errand_await_caller(struct errand *e);

/* Returns true if the frozen job may leave. Otherwise no further errand starts for a moment. */
bool errand_lets_go(struct errand *e, struct err *why);

#endif
