/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the detached jobs again after a reboot of their home. */
#ifndef MOSIX_DAEMON_HOME_JOB_SEARCH_H
#define MOSIX_DAEMON_HOME_JOB_SEARCH_H

#include "daemon/home/jobs.h"

/*
 * Starts the search for a detached job that is on disk but not in the journal in /run, which means
 * that this node has rebooted. The job may still run, or have ended, on another node.
 */
void job_search_begin(struct job *j);
/* Returns the copy that the record on disk names. Valid only while j->search is set. */
const struct handover_job *job_search_record(const struct job *j);
/* Keeps that copy in the record while the search goes on. */
void job_search_describe(const struct job *j, Mosix__JobRecord *record);
/* Looks for the missing jobs in a node's list. Call it before any other use of the list. */
int jobs_search_on_list(struct mosixd *d, uint32_t from, const Mosix__GuestList *list);
/* Notes the exit of a copy of a job that is sought, which may end the search. */
void job_search_on_exited(struct job *j, uint32_t from, const Mosix__GuestExited *m);
/* Continues the search, and gives up a job once every node that could have it has reported. */
void jobs_search_tick(struct mosixd *d);
/* Forgets the copies that a node has reported: without a link it may have died. */
void jobs_search_node_down(const struct node *n);
void job_search_end(struct job *j);
/* Ends the search with the copy that the record on disk names. */
void job_search_trust_record(struct job *j);
void jobs_search_free(struct mosixd *d);

#endif
