/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks a node to start a job's copy, and follows that start until the job runs or has failed. If a
 * node refuses, the job certainly does not run there, and home starts it elsewhere as a new copy. A
 * node that does not reply might run the job, so home then tries no other.
 */
#ifndef MOSIX_DAEMON_HOME_START_START_ORDER_H
#define MOSIX_DAEMON_HOME_START_START_ORDER_H

#include "daemon/home/life.h"
#include "policy/reconcile.h"

/* Returns what the table of life.h needs to know of a start. */
uint32_t job_start_facts(const struct job *j);
/* These three perform its actions SEND_START, NOTE_STARTED and FAIL_START. */
void job_order_start(struct job *j);
void job_note_started(struct job *j);
void job_note_failed_start(struct job *j, const struct job_event *ev);

/* Notes that the job's program has not begun. A job that has started once keeps having run. */
void job_note_never_ran(struct job *j, enum never_ran never_ran);
/* Sends GuestStart to the job's node, now or after a barrier. Returns 0 or a negative errno. */
int job_send_start(struct job *j);
/* Starts the timeout that kills the job if it does not start. */
void job_arm_start_timeout(struct job *j);
/* Fails or places again the jobs whose GuestStart was never sent because the link to @n failed. */
void jobs_link_failed(struct node *n);

/*
 * Starts the job on another node or at home, after its node certainly did not take it (@why).
 * Returns false if no node is left to try.
 */
bool job_start_elsewhere(struct job *j, const char *why);
/*
 * Asks @n once more, and lets its load be no reason to refuse: for a job that no other node can
 * take. Returns false if @n has had that request already.
 */
bool job_start_despite_load(struct job *j, const struct node *n);
/* Repeats a start that job_note_missing() has found lost. Returns false if it does not. */
bool job_start_again(struct job *j);

/* Notes the journal of the job's node. Call it before the record that names that node. */
void job_note_node(struct job *j);
/* For a job that is missing from the list of its node @n. */
enum reconcile_start job_judge_start(const struct job *j, const struct node *n);
/* Call it before the end of a job whose node has no copy of it. */
void job_note_missing(struct job *j, enum reconcile_start start);
/* Returns NodeInfo.journal of the job's node, or 0. */
uint64_t job_node_journal(const struct job *j);

#endif
