/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A twin or deputy only stands in for a process, and uses none of its CPU time or memory. So a job
 * that reads those *accounts* gets them from the guest of the real process. The rest of stat and
 * status stays the stand-in's, because programs know a process by its time of start.
 */
#ifndef MOSIX_JOB_GUEST_PROC_ACCOUNTS_H
#define MOSIX_JOB_GUEST_PROC_ACCOUNTS_H

#include "job/guest/daemon_connection.h"
#include "job/names/processes.h"

/* Answers another job's LOOKUP_ACCOUNT. It may drop that, because the asker repeats it. */
void accounts_take_order(const struct job_copy *copy, struct daemon_connection *daemon,
			 const Mosix__NameLookup *m);

struct account {
	char *text; /* of the real process */
	uint64_t earlier_ticks[PROCESS_TIMES];
	bool has_parent; /* a deputy has the true one itself */
};

/* True if Linux shows the file only to those who may trace the process. */
bool accounts_are_private(unsigned int file);
/* True if the file needs the stand-in's text too. */
bool accounts_are_merged(unsigned int file);
/* Appends the text of such a file to @ret. */
void accounts_merge(unsigned int file, const char *of_stand_in, const struct account *real,
		    struct packer *ret);

#endif
