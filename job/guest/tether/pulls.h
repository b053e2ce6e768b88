/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks home to fetch the job (doc/tether.md, "A pull"). Home may ignore a request, so they repeat.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_PULLS_H
#define MOSIX_JOB_GUEST_TETHER_PULLS_H

#include "job/guest/carried/carried.h"
#include "job/guest/tether/call_queue.h"

/* The owner sets the first three fields, and leaves the others zeroed. */
struct pulls {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	struct carried *carried;

	ev_tstamp wished_at;
	struct {
		unsigned int count; /* that have been judged */
		bool stays;         /* the job does not come home for too many */
		ev_tstamp until;    /* when both start again */
	} datagrams;
};

void pulls_ask(const struct pulls *p, const char *why);
/* @call is the serial of the held call that waits for the answer, or 0. */
void pulls_ask_for(const struct pulls *p, struct verdict *v, uint64_t call);
/* Asks for a held call, unless it has just done so. */
void pulls_ask_for_call(const struct pulls *p, struct call *c);
/* Likewise for carried_find_wish(). */
void pulls_ask_for_wish(struct pulls *p);
/* Takes a request that home has declined, and so sent back. */
void pulls_note_declined(struct pulls *p, const Mosix__Pull *m);
/* True once this process has asked. */
bool pulls_were_asked(void);

/*
 * Counts a datagram. If it could go on, but the job has sent too many, makes @v a pull, because
 * nothing is held at home. A job stays if its user has put it here.
 */
void pulls_count_datagram(struct pulls *p, struct verdict *v);

#endif
