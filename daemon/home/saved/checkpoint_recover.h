/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restores a lost job from its last checkpoint, and grants the leases of such jobs. */
#ifndef MOSIX_DAEMON_HOME_SAVED_CHECKPOINT_RECOVER_H
#define MOSIX_DAEMON_HOME_SAVED_CHECKPOINT_RECOVER_H

#include "daemon/home/life.h"

/* True if the job has a checkpoint to go back to. */
bool recovery_has_checkpoint(const struct job *j);
/* Returns what the table of life.h needs to know of a recovery. */
uint32_t recovery_facts(const struct job *j);
/* These perform its actions, from PLAN_RECOVERY to GIVE_UP_RECOVERY. */
void recovery_plan(struct job *j, const struct job_event *ev);
void recovery_plan_for_child(struct job *j, const struct job_event *ev);
void recovery_choose_node(struct job *j);
void recovery_record(struct job *j, const struct node *n);
void recovery_send(struct job *j);
void recovery_give_up(struct job *j);

/* Returns true if the job, which has ended with @status, gets another try from its checkpoint. */
bool recovery_takes_retry(struct job *j, uint32_t status, struct err *why);
/* Handles the loss of a child. Returns true if that has killed its root, for a recovery. */
bool recovery_takes_family_back(const struct job *child, const char *why);
/*
 * Call it when @root's restore has ended because a child needs another CPU than home's. If no node
 * has that @cpu, a recovery takes it over, and waits for one.
 */
void recovery_await_node_for_child(struct job *root, Mosix__NodeInfo **cpu);
/* Call it when a restore has ended because files differ. A recovery then waits for its user. */
void recovery_await_user(struct job *j, const char *why);
/* Tells the user if the recovery waits for that write of the job's record. */
void recovery_note_failed_write(struct job *j, int r);
/* Call it if the job's node has lost its link. A recovery that waits for the disk chooses anew. */
void recovery_on_link_down(struct job *j);
/* Call it once a second. */
void recovery_tick(struct job *j);
/* Handles the result of the restore. */
void recovery_started(struct job *j, const Mosix__GuestStartResult *m);
void recovery_job_loaded(struct job *j);
/* Goes on with a recovery for which the last daemon has given the old copy up. */
void recovery_resume(struct job *j);
int recovery_on_lease_request(struct mosixd *d, uint32_t from, Mosix__Lease *m);

#endif
