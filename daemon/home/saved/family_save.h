/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Saves a family in the steps of policy/family/cut.h. The root's own result ends the checkpoint as
 * for any job, and so does checkpoint_fail() on the root. Home records nothing: a member that loses
 * its mosixd or its link to home runs on, and without home's last word nothing is published.
 */
#ifndef MOSIX_DAEMON_HOME_SAVED_FAMILY_SAVE_H
#define MOSIX_DAEMON_HOME_SAVED_FAMILY_SAVE_H

#include "daemon/home/jobs.h"

/* Begins after the caller has returned. Returns 0, or a negative errno with @e set. */
int family_save_begin(struct job *root, const char *path, struct err *e);
/* Cancels what is left of the checkpoint of @root, if it has one. */
void family_save_end(const struct job *root);
/* Only frees it, for a daemon that stops. */
void family_save_forget(const struct job *root);
/* True while no process may leave @root. */
bool family_save_is_closed(uint64_t root);
/* True while @child stands still. A new socket to its deputy would fail the dump of the root. */
bool family_save_is_held(const struct job *child);
/* Returns false if the caller is to handle @m, which may have become the family's result. */
bool family_save_take_result(struct mosixd *d, uint32_t from, Mosix__CheckpointResult *m);
void family_save_on_link_down(const struct node *n);

#endif
