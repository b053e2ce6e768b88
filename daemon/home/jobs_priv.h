/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of the home side share among themselves. */
#ifndef MOSIX_DAEMON_HOME_JOBS_PRIV_H
#define MOSIX_DAEMON_HOME_JOBS_PRIV_H

#include "daemon/home/job_numbers.h"
#include "daemon/home/jobs.h"
#include "policy/balance/balance.h"

struct ended_job;
struct recall_node;
struct waiter;

struct jobs {
	struct job *table;
	struct ended_job *ended; /* daemon/home/ended_jobs.h, with the next one */
	struct waiter *waiters;
	struct recall_node *told; /* daemon/home/reboot.c */
	unsigned int recalled;    /* jobs of before a reboot that were not found yet */
	struct seq job_seq;
	struct seq move_seq;
	struct ev_timer tick;
};

/* jobs.c */
struct job *job_add(struct mosixd *d, uint64_t id);
/* Takes it out of the table, leaving its record. */
void job_drop(struct job *j);
/* Its record and all; not while a move needs it. */
void job_remove_if_over(struct job *j);
/* The guest need not keep the end of a job any longer that could not be written down. */
void job_release_end(const struct job *j);
void job_watch_deputy(struct job *j);
/* When it was started, as its record says; by clock_usec(). */
int64_t job_born(const Mosix__JobRecord *m);

/* spec.c */
int job_spec_check(const struct client *c, Mosix__JobSpec *spec, struct err *e);

/* caller_limits.c */
int job_caller_limit(const struct client *c, Mosix__JobSpec *spec, struct err *e);

/* start.c */
/* So much of the job counts towards its user's share of memory from now on. */
void job_count_bytes(struct job *j, size_t bytes);
/* @status: 0 = it runs; else the exit status for the user, and @text says why. */
void job_tell_started(struct job *j, uint32_t status, const char *text);
void job_started(struct job *j);
void job_start_failed(struct job *j, uint32_t status, const char *text);
/* Its GuestStart to where it is to run, at once or soon. Negative: not sent. */
int job_send_start(struct job *j);
/* It is killed if it is not started in a while. */
void job_limit_start(struct job *j);

/* placement.c */
/* @dec: BALANCE_NOTHING if the user has named the node. 0 or negative with a sentence. */
int job_choose_node(struct mosixd *d, const Mosix__JobStart *m, struct node **ret,
		    struct balance_decision *dec, struct err *e);
/* For the log, and for who asks later. */
void job_note_place(struct job *j, const struct balance_decision *dec);
/* The node that it was sent to has not taken it (@why), and so does not have it: the next one, or
 * home. False: there is none. */
bool job_start_elsewhere(struct job *j, const char *why);

/* reboot.c */
/* The journal in /run does not have this detached job: this node has been rebooted. The job runs,
 * or has ended, on another node. */
void job_recall(struct job *j);
/* What the record on disk says of its copy; only while j->recall is set. */
const struct handover_job *job_recall_record(const struct job *j);
/* Before anything else is made of a list: it may tell where such jobs are. */
int jobs_recall_list(struct mosixd *d, uint32_t from, const Mosix__GuestList *list);
/* True: it is not known yet whether that was the job's true copy. The guest keeps its report. */
bool job_recall_exited(struct job *j, uint32_t from, const Mosix__GuestExited *m);
/* Gives up those that no node has, when all that can have them have told. */
void jobs_recall_tick(struct mosixd *d);
/* Forgets the copies that a node has reported: without a link it may have died. */
void jobs_recall_node_down(const struct node *n);
void job_recall_done(struct job *j);
void jobs_recall_free(struct mosixd *d);

/* reconcile.c */
/* Deals with one copy that a node has reported. */
int job_list_row(struct mosixd *d, uint32_t from, Mosix__GuestHello *h);

/* end.c */
void job_send_kill(struct job *j);
void job_tell_ended(struct job *j);
/* Nobody acknowledges the end of this job: it is over when its end is kept for who asks later. */
void job_keep_end(struct job *j);
/* May the guest at @from forget how its copy ended? Not before that is written down; until then it
 * keeps it, or until all is over. */
bool job_end_is_safe(struct job *j, uint32_t from, uint32_t gen);

/* signals.c */
/* Those that the copy has not taken, again. */
void job_send_signals(struct job *j);
/* Starts the timer that, once a second, sends signals again and looks at the deputies. */
void jobs_tick_start(struct mosixd *d);

#endif
