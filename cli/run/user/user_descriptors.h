/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The descriptors above 2 that the user gave the job, and the standard ones for which a pipe will
 * not do. Each reaches the job in a way that keeps its meaning:
 *
 *	/dev/null; a duplicate of a lower descriptor; the terminal    made anew
 *	one end of a pipe                                             a stream of the job link
 *	a file for reading; for appending; for a single writer        opened again, by its path
 *	a file in which others write at the same offset               a stream, to keep the order
 *	anything else                                                 real: the job stays at home
 */
#ifndef MOSIX_CLI_RUN_USER_USER_DESCRIPTORS_H
#define MOSIX_CLI_RUN_USER_USER_DESCRIPTORS_H

#include <stddef.h>

#include "cli/run/user/output_file.h"
#include "cli/run/user/user_io.h"
#include "common/err.h"
#include "job/init/init.h"
#include "proto/mosix.pb-c.h"

struct user_descriptors {
	Mosix__Descriptor *list[INIT_DESCRIPTORS_MAX]; /* in rising order */
	size_t count;
	struct output_file *output; /* NULL unless the job opens standard output again */
	bool has_real;
	int first_real;
	char lost[64]; /* the numbers of those that cannot be carried, as "3, 9" */
};

struct descriptor_rules {
	bool may_stay;     /* the job may be bound to its home */
	bool reopen_input; /* the job may open a file on standard input again */
	bool reopen_output;
	bool reopen_mixed; /* also if it is standard error too */
	bool claims;       /* job/guest/tether/claims.h */
	bool above_2;
	bool automatic;  /* it reads shared pipes on demand, and gets a jobserver of its own */
	bool has_queues; /* both ends of a pipe may travel, because mosix-far.so keeps their order
			  */
};

/* Replaces the contents of @ud, which starts zeroed. Returns 0, or a negative errno with @e set. */
int user_descriptors_find(struct user_descriptors *ud, const struct user_io *io,
			  struct descriptor_rules rules, struct err *e);
/* Takes the streams of the checkpointed job @saved. One that we lack gets /dev/null, and is lost.
 */
int user_descriptors_like(struct user_descriptors *ud, const Mosix__JobSpec *saved, struct err *e);
/* Takes those of a running job. Returns false without memory. */
bool user_descriptors_copy(struct user_descriptors *ud, const Mosix__JobSpec *spec);
void user_descriptors_done(struct user_descriptors *ud);

/* Returns the descriptor with which we serve the stream @d: the user's, or /dev/null. */
int user_descriptors_open_stream(const Mosix__Descriptor *d);
/* Returns a bundle (job/init/init.h) of the real descriptors, or a negative errno. */
int user_descriptors_bundle(const struct user_descriptors *ud);
/* True if we hold @d for the job (carried_fds.h), and it is no duplicate of a lower one. */
bool user_descriptors_is_carried(const Mosix__Descriptor *d);
/* Closes those that the job has got and that we do not relay, so that the job's close() counts. */
void user_descriptors_let_go(const struct user_descriptors *ud);

#endif
