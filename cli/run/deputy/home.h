/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Handles the messages of the job's home daemon, and keeps what they have said about the job. */
#ifndef MOSIX_CLI_RUN_DEPUTY_HOME_H
#define MOSIX_CLI_RUN_DEPUTY_HOME_H

#include <stdint.h>

#include "cli/run/deputy/connection.h"
#include "cli/run/deputy/nodes.h"
#include "cli/run/deputy/parking.h"
#include "cli/run/user/user_descriptors.h"

enum start_answer {
	START_UNANSWERED,
	START_WAITS,    /* in the queue */
	START_HAS_TURN, /* the request must be sent again */
	START_DECIDED,  /* the job runs, unless @start_status is set */
};

struct job_news {
	enum start_answer answer;
	uint64_t waiting_job;  /* its number in the queue; 0: it has not waited */
	uint32_t start_status; /* exit status if the job could not be started, else 0 */
	uint32_t start_signal; /* has ended the waiting job; 0 = none */
	bool never_ran;        /* the start has failed before the program could begin */
	uint32_t node;         /* where the job runs */
	char *text;            /* of JobStartResult, later of JobEnded; or NULL */

	bool has_ended, is_lost, was_pulled;
	uint32_t status; /* as wait(2) returns it */
	uint64_t cpu_usec, max_rss;
};

/* The modules that the messages concern. */
struct home_parts {
	const struct run_opts *opts;
	const struct voice *voice;
	const struct term *term;
	const struct user_descriptors *descriptors;
	const struct nodes *nodes;
	struct connection *connection;
	struct parking *parking;
};

struct home;

struct home *home_new(struct home_parts parts);
void home_free(struct home *h);

/* The result lives as long as @h, and stays up to date. */
const struct job_news *home_news(const struct home *h);
/* Call it before the request is sent again. A decision stays. */
void home_forget_turn(struct home *h);

/* Waits for one message and handles it. Returns 0, -ENOTCONN, or an error of chan_recv(). */
int home_wait(struct home *h, int timeout_ms);
/* Receives and sends frames until neither makes progress. Never blocks. */
void home_exchange(struct home *h);
/* Prints where an ended family has used its CPU time. Prints nothing for other jobs. */
void home_say_node_times(const struct home *h);

#endif
