/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the jobs of a family (doc/families.md) together, at their home. A child is an ordinary job
 * whose deputy runs inside another member, so it ends with that member.
 */
#ifndef MOSIX_DAEMON_HOME_FAMILY_H
#define MOSIX_DAEMON_HOME_FAMILY_H

#include <stdint.h>
#include <sys/types.h>

#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct client;
struct job;
struct mosixd;

/*
 * Makes the new job @m a root if it asks for that, and a child if @c is inside a family, whose
 * limits then bind it. Returns 0, or a negative errno with @e set.
 */
int family_admit(const struct client *c, Mosix__JobStart *m, struct err *e);
/* Does the same for a saved child of the restored @root. */
int family_readmit(const struct job *root, Mosix__JobSpec *s, struct err *e);
/* Returns the member in which the deputy of @child runs. */
uint64_t family_host_of(const Mosix__JobSpec *child);
/* Returns the root of the family of @member, which may be that job itself; 0 if it is unknown. */
uint64_t family_root_of(struct mosixd *d, uint64_t member);
/* True if @root has a child that has not ended. */
bool family_has_children(const struct job *root);
/* Returns the member whose first process has @pid, as the job @inside sees it; or NULL. */
struct job *family_find_pid(struct mosixd *d, uint64_t inside, pid_t pid);
/* Adds the CPU time of @j, which has just ended, to that of its root. */
void family_note_end(const struct job *j);

/*
 * A process that has asked for a node and is to stay where it is starts no job. Home counts such
 * *stayers* until they end, because samples of the load come too late for the next request.
 */
void family_add_stayer(const struct client *c);
void family_drop_stayer(struct mosixd *d, pid_t pid);
unsigned int family_count_stayers(uint64_t root);
/* Forgets the stayers of @j. */
void family_on_job_dropped(struct job *j);

#endif
