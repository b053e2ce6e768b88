/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks and completes a job's specification (JobSpec), and says which nodes suit it. */
#ifndef MOSIX_DAEMON_HOME_START_SPEC_H
#define MOSIX_DAEMON_HOME_START_SPEC_H

#include "daemon/cluster/compatibility.h"
#include "daemon/home/jobs.h"

int job_spec_check(const struct client *c, Mosix__JobSpec *spec, struct err *e);
/* Describes this node as it is now. job_spec_check() does that, unless the job waits detached. */
int job_spec_complete(struct mosixd *d, Mosix__JobSpec *spec, struct err *e);
/* Returns the host name of @n if it differs from the node's name, and no other node has it. */
const char *job_spec_further_name(const struct node *n);
/* Gives the job its own network if that is the default and its user has not declined it. */
int job_spec_default_network(const struct mosixd *d, Mosix__JobStart *m, struct err *e);
/* Moves the descriptors and process IDs of @m into its spec, and checks them. */
int job_spec_inherit(Mosix__JobStart *m, int bundle, struct err *e);
/* Returns 0, or -ENOTSUP if home's exports keep from @n what the job needs. */
int job_spec_check_node(const Mosix__JobSpec *s, const struct node *n, struct err *e);

enum cpu_need job_spec_cpu_need(const Mosix__JobSpec *s);
/* True if the job will not start on @n, because of what is known of its CPU. */
bool job_spec_avoids_cpu(const Mosix__JobSpec *s, struct node *n);
/*
 * Lets a job that no other node can take start on such a node. Returns false if the job could
 * already, or if it may run compilers, which would build for the wrong CPU without an error.
 */
bool job_spec_accept_lesser_cpu(Mosix__JobSpec *s);
/* Ends a message about such a node. */
#define JOB_OTHER_CPU                                                                             \
	"its CPU has other instructions than home's; if the job can do with those, add --on all " \
	"or --nodes all"
/* Returns true if the job may run on @node (mosix-run --on). */
bool job_spec_allows(const Mosix__JobSpec *s, uint32_t node);
/* The same, but a root and its automatic children may always be at home. */
bool job_spec_tolerates(const Mosix__JobSpec *s, uint32_t node);

#endif
