/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets a part of the daemon call the layers that build on it without knowing them: the part
 * publishes an event, and the subscribers handle it. Each part lists its subscriptions, to events
 * and to messages from other nodes, in its subscriptions.c; daemon/lifecycle.c lists the parts.
 *
 * Subscribers run synchronously, inside the publisher's call. To add an event, add a member below.
 */
#ifndef MOSIX_DAEMON_BASE_EVENTS_H
#define MOSIX_DAEMON_BASE_EVENTS_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct Mosix__JobRecord;
struct balance_decision;
struct chan_frame;
struct client;
struct copy;
struct job;
struct job_facts;
struct message_handler;
struct mosixd;
struct node;
struct node_facts;
struct preamble;
struct sample_of_jobs;

struct job_counts {
	unsigned int home_jobs;       /* jobs whose home is this node */
	unsigned int copies;          /* copies on this node, of any home */
	unsigned int foreign_copies;  /* live copies of other homes' jobs */
	unsigned int waiting, parked; /* jobs of this home */
	unsigned int free_gpus;       /* of this node */
};

/* The callbacks of one part. Members that the part does not need stay NULL. */
struct subscriptions {
	/* Messages from other nodes (daemon/cluster/dispatch.h). Type 0 ends the table. */
	const struct message_handler *messages;

	/* ---- published by cluster/ */

	/* The link to @n is up. Messages that were queued for it follow the subscribers' own. */
	void (*link_up)(struct node *n);
	/* The link to @n is up, and its queue has been sent. */
	void (*link_ready)(struct node *n);
	void (*link_down)(struct node *n);
	/* A link to @n was needed but could not be made. */
	void (*link_failed)(struct node *n);
	/* Asks subscribers to call links_mark() for each node to which they need a link. */
	void (*mark_links)(struct mosixd *d);
	/* A node has got a new address or name, or has been forgotten. */
	void (*nodes_changed)(struct mosixd *d);
	/*
	 * @n has been lost for the grace period, or for twice as long if @expired. Repeats at each
	 * gossip step.
	 */
	void (*node_lost)(struct node *n, bool expired);
	/*
	 * This node stops waiting for the jobs on @n: for the detached ones if @detached, otherwise
	 * for those with a deputy.
	 */
	void (*node_given_up)(struct node *n, bool detached);
	/* The node's TCP port has accepted a connection. The responsible subscriber steals @fd. */
	void (*connection)(struct mosixd *d, const struct preamble *p, int *fd);
	/*
	 * Asks subscribers to fill in the load that this node advertises to node @to (0: to all).
	 */
	void (*describe_load)(struct mosixd *d, uint32_t to, struct node_facts *facts);

	/* ---- published by cluster/ and sample/ */

	void (*count_jobs)(struct mosixd *d, struct job_counts *counts);

	/* Asks subscribers to add the memory that is granted to jobs which have not come yet. */
	void (*count_granted)(struct mosixd *d, uint32_t *memory_mib);

	/* ---- published by sample/, once a second */

	/* Asks subscribers to add what the jobs on this node demand and use. */
	void (*sample_jobs)(struct mosixd *d, struct sample_of_jobs *sums);
	/* The node's new sample is complete. */
	void (*sampled)(struct mosixd *d);

	/* ---- published by copies/ */

	void (*copy_added)(struct copy *c);
	/* Asks for the barrier of daemon/copies/closes.h. The subscriber sets c->awaits_closes. */
	void (*await_closes)(struct copy *c);
	/* Asks for the bundle (job/init/init.h) of a job that starts. The asker closes it. */
	void (*take_bundle)(struct mosixd *d, uint64_t job, int *ret_fd);
	/* A process of @job has connected to the daemon. The subscriber steals @fd. */
	void (*client_inside)(struct copy *c, int *fd);
	void (*split_requested)(struct copy *root, Mosix__SplitRequest *m);
	/* @c has left the table and is about to be freed. */
	void (*copy_removed)(struct copy *c);
	/* The job has exited by itself. */
	void (*copy_exited)(struct copy *c);
	/* The guest process has ended, and nothing is left of the copy. */
	void (*guest_died)(struct copy *c);
	/* The guest process has reconnected and reported its state. */
	void (*guest_reconnected)(struct copy *c);
	/* Handles a frame that copies/ does not know, unpacked in @m. Negative: it is invalid. */
	int (*guest_frame)(struct copy *c, const struct chan_frame *f, const void *m);
	/* Asks subscribers to amend the report about @c that goes to its home. */
	void (*describe_copy)(struct copy *c, Mosix__GuestHello *report);
	/* Likewise for the reports that the job has started, and that it has exited. */
	void (*describe_start)(struct copy *c, Mosix__GuestStartResult *result);
	void (*describe_end)(struct copy *c, Mosix__GuestExited *report);
	/* Asks what balancing would decide about @c now. @decision points into @text. */
	void (*explain_copy)(struct copy *c, Mosix__Decision *decision, char text[ERR_MAX]);
	/*
	 * Asks whether to admit a job that balancing sends here; moves/ asks too. A negative result
	 * refuses the job.
	 */
	int (*admit_job)(struct mosixd *d, const struct job_facts *job, uint32_t claimed_load,
			 struct err *e);
	/* Likewise for a job that needs room of the queue. Ends its @grant, which may be 0, and
	 * sets spec->cards. */
	int (*take_room)(struct mosixd *d, uint32_t home, Mosix__JobSpec *spec, uint64_t grant,
			 struct err *e);

	/* ---- published by home/ */

	/* Takes the place of job_start() for a job of the queue. */
	void (*job_submitted)(struct client *c, Mosix__JobStart *m, int *bundle);
	/* Asks on which node a new job starts. A negative result means that none can take it. */
	int (*place_job)(struct mosixd *d, const Mosix__JobStart *m, uint32_t *ret_node,
			 struct balance_decision *ret_decision, struct err *e);
	/* The chosen node has refused the job. */
	void (*place_refused)(struct mosixd *d, uint64_t job, uint32_t node);
	/*
	 * Asks for the address and ports of a new job with its own network. A negative result
	 * refuses the job.
	 */
	int (*admit_network)(struct job *j, struct err *e);
	/* That job is recorded. The subscriber gives it LIFE_ON_BEGIN, or fails its start. */
	void (*network_wanted)(struct job *j);
	/* Asks subscribers to amend the job's record before it is written. */
	void (*describe_job)(const struct job *j, struct Mosix__JobRecord *record);
	/* The daemon is starting, and has read the record of @j. */
	void (*job_loaded)(struct job *j, const struct Mosix__JobRecord *record);
	/* The job's record is written: its node or state may have changed. */
	void (*job_recorded)(struct job *j);
	/* The job's copy has reported j->usage.cpu_usec, and perhaps j->usage.rss. */
	void (*job_measured)(struct job *j);
	/* Several processes of an automatic child wait for a CPU on another node. */
	void (*child_crowded)(struct job *j);
	/* The job has got a signal, which home sends next unless j->network.holds_signals. */
	void (*job_signalled)(struct job *j, uint32_t signal);
	/* Asks whether the end of a job with parts must wait; see job_retry_end(). */
	bool (*delays_end)(struct job *j, const Mosix__GuestExited *m);
	/* The end of @j is about to be recorded. Subscribers may change its status and
	 * j->end.returns.
	 */
	void (*job_ending)(struct job *j);
	/*
	 * A try of @j has ended, is lost or could not start; j->end.returns says whether another
	 * follows.
	 */
	void (*job_ended)(struct job *j);
	/* Asks for the node_times of an ended root. They stay valid until the next such event. */
	void (*describe_family_end)(const struct job *root, Mosix__JobEnded *m);
	/* @j has been parked, or is parked no longer. */
	void (*parking_changed)(struct job *j);
	/* Asks for the owner of a job that waits in the queue. Leaves *@ret_uid if there is none.
	 */
	void (*find_waiting)(struct mosixd *d, uint64_t job, int64_t *ret_uid);
	/* @j is about to leave the table. */
	void (*job_dropped)(struct job *j);
	/*
	 * The moving_* events concern a job that is moving. All but moving_job_recovered may end
	 * it: even an abort loses the job if its source is already gone.
	 */
	void (*moving_job_killed)(struct job *j, const char *why);
	void (*moving_job_locked)(struct job *j);
	/* One of the job's copies has ended, as @m reports, or is missing (@m is NULL). */
	void (*moving_copy_gone)(struct job *j, uint32_t node, uint32_t gen,
				 const Mosix__GuestExited *m);
	/* The user kills the job while its node is dead. */
	void (*moving_job_abandoned)(struct job *j);
	/* The job's record shows a move that an earlier daemon left unfinished. */
	void (*moving_job_recovered)(struct job *j);

	/* ---- published by tunnels/ */

	/* The same as client_inside at home, for a process on another node. */
	void (*client_away)(struct mosixd *d, const Mosix__TunnelOpen *m, int *fd);

	/* ---- published by moves/ */

	/* A job of this home has completed a move that this node's balancing did not decide. */
	void (*move_measured)(struct mosixd *d, uint64_t total_usec, uint64_t bytes);
	/* An attempt to bring a job home has succeeded or failed. */
	void (*bring_ended)(struct mosixd *d);
	/* Asks whether @c must leave urgently. */
	bool (*is_urgent)(struct copy *c);
	/* Asks whether the move of @c to the node @to must not happen if the job listens. */
	bool (*keeps_listener)(struct copy *c, uint32_t to);
	/* Asks whether a user waits for @j to come home. */
	bool (*is_wanted_home)(const struct job *j);
};

/* The subscribers, from the lowest layer to the highest. */
struct parts {
	const struct subscriptions *const *list;
	size_t count;
};

/* Calls the subscribers of @event, the lowest layer first. */
#define PUBLISH(d, event, ...)                                       \
	do {                                                         \
		const struct parts parts_ = (d)->parts;              \
                                                                     \
		for (size_t i_ = 0; i_ < parts_.count; i_++)         \
			if (parts_.list[i_]->event)                  \
				parts_.list[i_]->event(__VA_ARGS__); \
	} while (0)

/* Calls the highest layer first. Use it when something goes away that the layers build on. */
#define PUBLISH_TOP_DOWN(d, event, ...)                                  \
	do {                                                             \
		const struct parts parts_ = (d)->parts;                  \
                                                                         \
		for (size_t i_ = parts_.count; i_ > 0; i_--)             \
			if (parts_.list[i_ - 1]->event)                  \
				parts_.list[i_ - 1]->event(__VA_ARGS__); \
	} while (0)

/* Asks the one part that answers @question, and yields its answer. */
#define ASK(d, question, ...) \
	parts_find(&(d)->parts, offsetof(struct subscriptions, question))->question(__VA_ARGS__)

/* For ASK(): returns the part that has set the member at @offset. There must be one. */
const struct subscriptions *parts_find(const struct parts *parts, size_t offset);

#endif
