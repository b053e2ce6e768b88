/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Restores the children of a restored root as new jobs, and then lets all of them run. They come
 * one at a time and stay frozen meanwhile, because each may put back files that others use too.
 * Home records only the jobs: a waiting copy ends with its mosixd, and the children with the root.
 */
#ifndef MOSIX_DAEMON_HOME_SAVED_FAMILY_RESTORE_H
#define MOSIX_DAEMON_HOME_SAVED_FAMILY_RESTORE_H

#include "daemon/home/jobs.h"

/* Handles the report of FAMILY_LOAD. May steal m->family. */
void family_restore_on_loaded(struct mosixd *d, uint32_t from, Mosix__CheckpointResult *m);
/* Call it if @j has not started because its files differ. */
void family_restore_on_refusal(const struct job *j, const char *why);
void family_restore_on_job_ended(struct job *j);
void family_restore_on_link_down(const struct node *n);
void family_restore_forget(const struct job *root);
/* True if a child of @root that needs this @cpu could be restored now. If not, it makes links. */
bool family_restore_has_node(const struct job *root, const Mosix__NodeInfo *cpu);

#endif
