/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The home side of checkpoints (doc/checkpoints.md). Home holds the key, orders each checkpoint and
 * recovers lost jobs. The node where a job runs only relays messages: no daemon touches a
 * checkpoint file.
 */
#ifndef MOSIX_DAEMON_HOME_CHECKPOINTS_H
#define MOSIX_DAEMON_HOME_CHECKPOINTS_H

#include <stdint.h>

#include "common/err.h"
#include "daemon/cluster/requester.h"
#include "daemon/home/saved/save_notice.h"

struct job;
struct node;
struct parking;
struct save_request;
struct verify_report;

/* The checkpoint state in struct job. Times are by clock_usec(). */
struct job_checkpoints {
	uint64_t req;         /* number and time of the order in flight; 0: none */
	struct requester who; /* who.by_daemon: nobody waits */
	uint32_t gen;
	bool parks;               /* the order is to park the job */
	struct parking *parking;  /* NULL unless the job is parked (saved/parking.h) */
	Mosix__Parking *parked;   /* likewise: what its saved copy has reported */
	int64_t due_usec;         /* of the next one in the series; 0: not planned yet */
	int64_t saved_usec;       /* of the last one in the series */
	int64_t stops_until_usec; /* the job may be ending after a signal, so the series pauses */
	char *problem;            /* why the last try failed, or NULL */
	unsigned int failures;    /* of the series, in a row */
	unsigned int delays;      /* orders in a row that have found the job busy */
	struct save_request *requests; /* of users, oldest first */
	struct save_notices notices;
	struct last_save {
		int64_t since_ms, next_ms; /* the first try and the next one; at first 0 */
		bool is_over;              /* but for an order that is under way */
	} last_save;                       /* see job_save_before_stop() */

	bool is_seen_running;    /* since its restore, mosixd's start and a former home's return */
	uint32_t lost_on;        /* its node before the present recovery, or 0 */
	uint32_t goes_back_to;   /* the only node that may restore it, or 0 */
	uint32_t failed_status;  /* of the try that this recovery follows, or 0 */
	bool lacked_memory;      /* the last try of this recovery failed for that */
	bool died_with_home;     /* it has not run since home's reboot */
	bool was_saved;          /* its series has a checkpoint */
	bool awaits_user;        /* to mend the job's files, or to accept them */
	bool has_told_of_wait;   /* of this recovery, for a node */
	unsigned int recoveries; /* since the last checkpoint */
	int64_t lease_usec;      /* when its copy will have stopped without a new lease */

	Mosix__NodeInfo *awaited_cpu; /* by the recovery, for a child; or NULL */
};

/* ---------------------------------------------------------------- checkpoint_order.c */

/* Returns 0 if the node is known to be able to save and restore jobs. */
int checkpoint_check_node(const struct node *n, struct err *e);
/* Call it for each signal that the job gets, from home or from its deputy. */
void checkpoints_note_signal(struct job *j, uint32_t signal);
/* Returns true for a path that is relative or too long; false for NULL. */
bool checkpoint_path_is_bad(const char *path);
/* Returns 0 if the job can be saved now, whether or not it is frozen; -EBUSY if soon. */
int checkpoint_check_job(const struct job *j, struct err *e);

struct checkpoint_task {
	uint64_t req;
	const char *path;
	Mosix__Parking *parking;
	const char *root_path; /* only for a child */
	char **children;       /* see CheckpointHead */
	size_t child_count;
	/* May be NULL. The caller frees the head, even after a failure. */
	Mosix__CheckpointHead **ret_head;
};

/* Signs a head, and sends the order to the job's copy. Returns 0, or -errno with @e set. */
int checkpoint_send_order(const struct job *j, const struct checkpoint_task *task, struct err *e);
/* Sends the order to save such a job, and to park it unless @parking is NULL. */
int checkpoint_order(struct job *j, const struct requester *who, const char *path,
		     Mosix__Parking *parking, struct err *e);
/* Saves the job for a user, as soon as its start, move or other checkpoint is over. */
void checkpoint_request(struct job *j, const struct requester *who, const char *path);
/* Cancels a user's checkpoint to @path, or to any if that is NULL. False if there is none. */
bool checkpoint_cancel(struct job *j, const char *path);
/* Refuses the requests that still wait, and frees the state. */
void checkpoints_done(struct job *j);
/* Tells the requester of the checkpoint under way, if any, that it has failed. */
void checkpoint_fail(struct job *j, enum cause cause, const char *why);
/* Orders the checkpoint that a user waits for, or that is due. Call it once a second. */
void checkpoint_tick(struct job *j);
/* Describes the job's series for mosixctl explain. Returns false if it has none. */
bool checkpoint_describe(const struct job *j, struct err *ret);
int checkpoints_on_result(struct mosixd *d, uint32_t from, Mosix__CheckpointResult *m);

/* ---------------------------------------------------------------- checkpoint_restore.c */

/*
 * Binds a job to its home if it is restored from a checkpoint without a system call filter. Fails
 * if the user asks for another node. Call it before placement.
 */
int checkpoint_bind_to_home(struct mosixd *d, Mosix__JobStart *m, struct err *e);
/* Call it at the submission, because all tries obey one fence (ckpt/checkpoint/fence.h). */
void checkpoint_choose_fence(Mosix__JobSpec *s);
/*
 * Checks the checkpoint options of a new job. For a restore, completes the job from the
 * checkpoint's head. May start the job at home instead of on the node that balancing chose.
 */
int checkpoint_accept_job(struct job *j, const Mosix__JobStart *m, struct err *e);
/* True if a node has failed to restore the job for a cause that home would not have. */
bool checkpoint_needs_home(const struct job *j, enum cause cause);
/* Starts a new job again at home if its restore needs that. Returns false if it does not. */
bool checkpoint_restore_at_home(struct job *j, enum cause cause, const char *why);
/* Makes the checks of a restore on a verified @head, and reports all that they find. */
void checkpoint_examine(struct mosixd *d, const Mosix__JobSpec *caller,
			const Mosix__CheckpointHead *head, bool is_of_other_home,
			struct verify_report *report);
/* Returns another living job that stems from the same start as @s, or NULL. */
const struct job *checkpoint_find_twin(struct mosixd *d, const Mosix__JobSpec *s);
/* Returns 0 if @caller is in all groups of @saved, or else -EPERM with @e set. */
int checkpoint_check_groups(const Mosix__JobSpec *caller, const Mosix__JobSpec *saved,
			    struct err *e);
/* Drops the mounts of @j that this node no longer has. Returns true if there were any. */
bool checkpoint_drop_gone_mounts(struct job *j);
/* Drops the mounts of a saved child that neither its restored root nor this node has. */
int checkpoint_fit_child_mounts(const struct job *root, Mosix__JobSpec *saved, struct err *e);
/* Adds the order to restore the job to @m, if it needs one, and sends @m. */
int checkpoint_send_start(const struct job *j, const Mosix__GuestStart *m);
/* Sends @m with @order, to which it adds the key. */
int checkpoint_send_restore(const struct job *j, const Mosix__GuestStart *m,
			    const Mosix__CheckpointRequest *order);

#endif
