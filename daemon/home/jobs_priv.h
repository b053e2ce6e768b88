/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State and functions that only the files of daemon/home/ share. Other parts use jobs.h. */
#ifndef MOSIX_DAEMON_HOME_JOBS_PRIV_H
#define MOSIX_DAEMON_HOME_JOBS_PRIV_H

#include "daemon/cluster/dispatch.h"
#include "daemon/home/job_numbers.h"
#include "daemon/home/jobs.h"
#include "policy/balance/balance.h"
#include "policy/reconcile.h"

struct ended_jobs;
struct reported_node;

struct jobs {
	struct job *table;
	struct ended_jobs *ended;
	struct reported_node
		*reported_nodes;   /* nodes that have listed their copies (job_search.c) */
	unsigned int search_count; /* jobs from before a reboot that are not found yet */
	struct job_numbers job_numbers;
	struct job_numbers move_numbers;
	struct ev_timer tick;
};

/* The jobs_on_*() handle messages from a copy's node, and return a negative errno if invalid. */

/* jobs.c */
unsigned int jobs_count_user(struct mosixd *d, uint32_t uid);
struct job *job_add(struct mosixd *d, uint64_t id);
/*
 * Makes every change of j->state. An ended job stays ended. A running job starts again only if the
 * search after a reboot finds its copy still starting.
 */
void job_set_state(struct job *j, Mosix__JobState state);
/* Removes the job from the table and frees it, but leaves its record. */
void job_drop(struct job *j);
/* Removes the job and its record if it has ended and neither its deputy nor a move needs it. */
void job_remove_if_over(struct job *j);
void job_watch_deputy(struct job *j);
/* Returns the job's start time according to its record, by clock_usec(). */
int64_t job_record_born_usec(const Mosix__JobRecord *m);

/* spec.c */
int job_spec_check(const struct client *c, Mosix__JobSpec *spec, struct err *e);
/* Describes this node as it is now. job_spec_check() does that, unless the job waits detached. */
int job_spec_complete(struct mosixd *d, Mosix__JobSpec *spec, struct err *e);
/* Gives the job its own network if that is the default and its user has not declined it. */
int job_spec_default_network(const struct mosixd *d, Mosix__JobStart *m, struct err *e);
/* Moves the descriptors and process IDs of @m into its spec, and checks them. */
int job_spec_inherit(Mosix__JobStart *m, int bundle, struct err *e);

/* caller_limits.c */
int job_apply_caller_limits(const struct client *c, Mosix__JobSpec *spec, struct err *e);

/* start.c */
/* Makes the job of a checked and numbered request, to start on @n. -EAGAIN: a shortage. */
int job_create(struct mosixd *d, const struct client *c, Mosix__JobStart *m, const struct node *n,
	       const struct balance_decision *dec, struct job **ret, struct err *e);
/* Records and starts that job. @c and @bundle may be NULL if it is detached. May free @j. */
void job_launch(struct job *j, struct client *c, int *bundle, const struct balance_decision *dec);
/* Like job_start_failed(), with a wait(2) @status. */
void job_end_start(struct job *j, uint32_t status, const char *text);
int jobs_on_start_result(struct mosixd *d, uint32_t from, Mosix__GuestStartResult *m);
/* Fails or places again the jobs whose GuestStart was never sent because the link to @n failed. */
void jobs_link_failed(struct node *n);
/* Sets how many bytes of the job count towards its user's share of the daemon's memory. */
void job_charge_bytes(struct job *j, size_t bytes);
/* Sends JobStartResult. @status is 0 if the job runs, else the exit status, and @text says why. */
void job_send_start_result(struct job *j, uint32_t status, const char *text);
void job_started(struct job *j);
void jobs_take_bundle(struct mosixd *d, uint64_t job, int *ret_fd);
/* Sends GuestStart to the job's node, now or after a barrier. Returns 0 or a negative errno. */
int job_send_start(struct job *j);
/* Repeats a start that job_note_missing() has found lost. Returns false if it does not. */
bool job_start_again(struct job *j);
/* Starts the timeout that kills the job if it does not start. */
void job_arm_start_timeout(struct job *j);

/* placement.c */
/*
 * Chooses the node for a new job. The reason in @dec is BALANCE_NOTHING if the user named the node.
 * Returns 0, or a negative errno with @e set.
 */
int job_choose_node(struct mosixd *d, const Mosix__JobStart *m, struct node **ret,
		    struct balance_decision *dec, struct err *e);
/* Logs and counts the placement, and keeps it for mosixctl explain. */
void job_note_placement(struct job *j, const struct balance_decision *dec);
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

/* job_search.c */
/*
 * Starts the search for a detached job that is on disk but not in the journal in /run, which means
 * that this node has rebooted. The job may still run, or have ended, on another node.
 */
void job_search_begin(struct job *j);
/* Returns the copy that the record on disk names. Valid only while j->search is set. */
const struct handover_job *job_search_record(const struct job *j);
/* Looks for the missing jobs in a node's list. Call it before any other use of the list. */
int jobs_search_on_list(struct mosixd *d, uint32_t from, const Mosix__GuestList *list);
/*
 * Notes a copy's exit. Returns true if it is not yet known whether that was the job's true copy;
 * the guest must then keep its report.
 */
bool job_search_on_exited(struct job *j, uint32_t from, const Mosix__GuestExited *m);
/* Continues the search, and gives up a job once every node that could have it has reported. */
void jobs_search_tick(struct mosixd *d);
/* Forgets the copies that a node has reported: without a link it may have died. */
void jobs_search_node_down(const struct node *n);
void job_search_end(struct job *j);
void jobs_search_free(struct mosixd *d);

/* reconcile.c */
int jobs_on_list(struct mosixd *d, uint32_t from, Mosix__GuestList *m);
/* Marks the links that the jobs of this home need. */
void jobs_mark_links(struct mosixd *d);
/*
 * Ends the jobs on the dead node @n as lost: those for which job_waits_for_node() equals @detached.
 * Skips jobs that are in a move, which moves/ handles.
 */
void jobs_node_dead(struct node *n, bool detached);
/* Reconciles one copy from a node's list with the journal. */
int job_reconcile_copy(struct mosixd *d, uint32_t from, Mosix__GuestHello *h);

/* end.c */
int jobs_on_exited(struct mosixd *d, uint32_t from, Mosix__GuestExited *m);
int jobs_on_stats(struct mosixd *d, uint32_t from, Mosix__GuestStats *m);
/* Sends @node a message whose body only names a copy (GuestRef). */
void jobs_send_ref(struct mosixd *d, uint32_t node, uint16_t type, uint64_t job, uint32_t gen);
void job_send_kill(struct job *j);
void job_send_ended(struct job *j);
/* Stores the end of a job that has no deputy to acknowledge it, then forgets it. May free @j. */
void job_archive_end(struct job *j);
/*
 * Records the job's end if that is still due. Returns true if the guest at @from may forget how its
 * copy ended. Otherwise the guest keeps its report until the end is recorded or the job is removed.
 */
bool job_secure_end(struct job *j, uint32_t from, uint32_t gen);
/* Acknowledges an exit report that job_secure_end() made the guest keep. */
void job_release_end(const struct job *j);

/* job_link.c */
int jobs_on_link(struct mosixd *d, uint32_t from, const struct raw_message *m);
int jobs_on_link_down(struct mosixd *d, uint32_t from, Mosix__GuestRef *m);
void jobs_node_down(struct node *n);

/* queued_start.c */
/* Notes the journal of the job's node. Call it before the record that names that node. */
void job_note_node(struct job *j);
/* The same before each GuestStart; it writes the record if need be. Returns 0 or -errno. */
int job_note_start(struct job *j);
/* For a job that is missing from the list of its node @n. */
enum reconcile_start job_judge_start(const struct job *j, const struct node *n);
/* Call it before the end of a job whose node has no copy of it; sets j->never_ran if it can. */
void job_note_missing(struct job *j, enum reconcile_start start);

/* signals.c */
int jobs_on_signal_ack(struct mosixd *d, uint32_t from, Mosix__GuestSignal *m);
/* Starts home's one-second timer for signals, deputies, checkpoints and the search for jobs. */
void jobs_tick_start(struct mosixd *d);

#endif
