/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the parked jobs of this home in the line, and resumes each where it gets room. */
#ifndef MOSIX_DAEMON_QUEUE_PARKED_H
#define MOSIX_DAEMON_QUEUE_PARKED_H

#include "daemon/queue/asking.h"

struct job;

/* Puts @j into the line or takes it out, as its state and its options demand now. */
void parked_update(struct job *j);
void parked_forget(struct job *j);
/* Resumes @j with @grant. */
void parked_on_granted(struct job *j, struct grant_ref grant);
/* Returns the place of @j in the line, or NULL. */
const struct line_job *parked_in_line(const struct job *j);
struct need parked_need(const struct job *j);
unsigned int parked_count(void);
/* Follows the nodes on which the jobs can resume. Call it once a second. */
void parked_tick(void);

#endif
