/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers the read-only requests about the daemon, the nodes and the jobs, for requests.c.
 * metrics.c uses the node states too.
 */
#ifndef MOSIX_DAEMON_API_REPORT_H
#define MOSIX_DAEMON_API_REPORT_H

#include <stdbool.h>
#include <stdint.h>

struct mosixd;
struct node;
struct requester;

enum report_state {
	REPORT_UNKNOWN, /* never heard of */
	REPORT_ALIVE,
	REPORT_SUSPECT,
	REPORT_DEAD,
	REPORT_LEFT, /* left the cluster in an orderly way */
	REPORT_STATES,
};

/* Returns the state of @n as this node sees it. */
enum report_state report_state(const struct node *n);
const char *report_state_name(enum report_state s);
/* Gets the age of @n's gossiped load in ms. Returns false for this node, or if there is none. */
bool report_age(const struct node *n, uint32_t *ret);

void report_status(struct mosixd *d, const struct requester *who);
void report_nodes(struct mosixd *d, const struct requester *who);
/*
 * Lists this home's jobs and other homes' copies here: the requester's own, or those of @all users.
 */
void report_jobs(struct mosixd *d, const struct requester *who, bool all);

#endif
