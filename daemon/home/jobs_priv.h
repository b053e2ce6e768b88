/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State and functions that only the files of daemon/home/ share. Other parts use jobs.h. */
#ifndef MOSIX_DAEMON_HOME_JOBS_PRIV_H
#define MOSIX_DAEMON_HOME_JOBS_PRIV_H

#include "daemon/home/job_numbers.h"
#include "daemon/home/jobs.h"

struct ended_jobs;
struct reported_node;

struct jobs {
	struct job *table;
	struct job *dropped;
	struct ev_prepare after_event;
	struct ended_jobs *ended;
	struct reported_node
		*reported_nodes;   /* nodes that have listed their copies (job_search.c) */
	unsigned int search_count; /* jobs from before a reboot that are not found yet */
	struct job_numbers job_numbers;
	struct job_numbers move_numbers;
	struct ev_timer tick;
};

unsigned int jobs_count_user(struct mosixd *d, uint32_t uid);
struct job *job_add(struct mosixd *d, uint64_t id);
/* Takes the job out of the table, but leaves its record. */
void job_drop(struct job *j);
/* Frees the dropped jobs. The loop calls it before it waits. */
void jobs_free_dropped(struct ev_loop *loop, struct ev_prepare *w, int revents);

#endif
