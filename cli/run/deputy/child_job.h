/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deputy of a child job has more to do than other deputies (doc/families.md). It keeps the
 * place of the process among its relatives: it is in the same process group, makes calls for it in
 * the order of its output, and ends when that process ends.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_CHILD_JOB_H
#define MOSIX_CLI_RUN_DEPUTY_CHILD_JOB_H

#include "cli/run/deputy/inputs.h"
#include "cli/run/deputy/outputs.h"
#include "cli/run/deputy/signals.h"
#include "cli/run/deputy/terminal.h"

struct child_job_parts {
	const struct voice *voice;
	struct endpoint *ep;
	struct connection *connection;
	struct inputs *inputs;
	const struct outputs *outputs;
	struct terminal *terminal;
	struct signals *signals;
};

struct child_job;

struct child_job *child_job_new(struct child_job_parts parts);
void child_job_free(struct child_job *c);

/* True if the control message @f has to wait for output, or for the next poll(). */
bool child_job_holds(struct child_job *c, const struct link_frame *f);
/* True if the job has asked for input since child_job_note_poll(). */
bool child_job_has_new_want(const struct child_job *c);
void child_job_note_poll(struct child_job *c);
/* Posts the semaphores that have waited for output. */
void child_job_post(struct child_job *c);
/*
 * Handles LINK_FLUSH, LINK_DESCENDANT, LINK_LEADS, LINK_WANT and LINK_CALL, and ignores other
 * messages. Returns 0, -ENOBUFS, or an error of inputs_demand().
 */
int child_job_obey(struct child_job *c, const struct link_frame *f);
/* Makes a call of mosix-far.so, and returns its result. */
int64_t child_job_call(struct child_job *c, enum link_call call,
		       const uint64_t args[LINK_CALL_WORDS]);
/*
 * Handles LINK_ORPHANS: forks an heir, which serves the rest of the job. Returns true in the former
 * deputy, which must now end as the job's first process did.
 */
bool child_job_hand_over(struct child_job *c);

#endif
