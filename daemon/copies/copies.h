/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The executing side of the daemon: all copies that run on this node, whichever node is their home.
 * A copy has one mosix-guest process, one cgroup and one journal record. It stays in the table
 * until its home has acknowledged its end.
 */
#ifndef MOSIX_DAEMON_COPIES_COPIES_H
#define MOSIX_DAEMON_COPIES_COPIES_H

#include <ev.h>
#include <limits.h>
#include <stdint.h>
#include <uthash.h>

#include "common/err.h"
#include "common/net/preamble.h"
#include "daemon/base/events.h"
#include "daemon/base/process.h"
#include "policy/queue/wish.h"
#include "proto/mosix.pb-c.h"

#define JOB_CLASS_MAX 7u
/* The most nodes that a user may list as allowed for a job. */
#define JOB_NODES_MAX 4096u
/* A copy whose record is lost may have any GPU, until its guest has said which. */
#define CARDS_UNKNOWN UINT64_MAX

struct conn;
struct mosixd;
struct copy_usage;

struct copy_key {
	uint64_t job;
	uint64_t gen; /* as wide as @job, so that the hash key has no padding */
};

/* The settings of a copy, as its home last sent them (GuestSettings). */
struct copy_settings {
	bool received; /* false until home has sent the fields below */
	bool lock, frozen, stay, resident;
	bool cpu_bound, io_bound;
	uint8_t job_class;
	int64_t born_usec;         /* start of the job on any node, by clock_usec() */
	int64_t pulled_until_usec; /* see GuestSettings.pulled_seconds */
	uint32_t *allowed;         /* sorted nodes that it may run on; NULL = any */
	uint32_t allowed_count;
};

/* The balancer's back-off state for a copy whose move has failed. */
struct copy_stuck {
	uint32_t tries;
	uint32_t cpu_refusals; /* moves that were refused for another kind of CPU */
	int64_t until_usec;
	char why[160];
};

struct copy {
	struct mosixd *d;
	struct copy_key key;
	Mosix__GuestState state;
	bool state_known;          /* this daemon started it, or knows its state */
	bool inherited;            /* an earlier daemon started it */
	bool killed;               /* the daemon has ordered it to die */
	bool discarded;            /* on its way out; home needs no (further) GuestExited */
	bool ends_with_node;       /* it was told to end, so its status is no result */
	bool frozen_for_dead_home; /* see dead_home.c */
	bool awaits_memory;        /* frozen for lack of it; see copy_memory.h */
	uint32_t arriving_mib;     /* that its move is expected to bring; 0: unknown */
	uint32_t resume_mib;       /* that home has asked for, if the copy comes from a file */
	bool job_link_up;          /* job link frames are relayed to and from home */
	struct conn *conn;         /* to the guest; NULL while it is disconnected */
	struct process process;
	struct ev_io died;       /* watches the pidfd */
	bool process_ended;      /* the guest process has exited */
	bool may_have_run;       /* the sweep has not proved that the program never began */
	struct ev_timer timer;   /* deadline to reconnect or exit, or the next sweep */
	int64_t overdue_ms;      /* when a killed copy should have ended; 0 = not killed */
	int32_t init_pid;        /* of the container's init; 0 = none yet */
	uint64_t checkpoint_req; /* number of the checkpoint under way; 0 = none */
	bool is_thaw_due;        /* it has stopped waiting for memory meanwhile */
	uint64_t move_number;    /* number of its current move; 0 = none */
	uint32_t move_peer;      /* node at the other end of that move; 0 = unknown */
	uint8_t token[PREAMBLE_TOKEN];
	bool has_token;                  /* waits for an image connection with @token */
	Mosix__GuestExited *exit_report; /* set in GUEST_ENDED */
	bool awaits_closes;              /* see closes.h */
	bool has_last_barrier;           /* it was asked for after the last process had gone */
	bool detached;                   /* no deputy waits for it */
	uint32_t uid;
	struct need need;    /* as declared; known from the start, and after a restart */
	uint64_t cards;      /* its GPUs (policy/queue/cards.h), or CARDS_UNKNOWN */
	bool in_user_cgroup; /* its cgroup is below its user's (daemon/base/user_cgroup.h) */
	bool has_scratch;    /* see scratch.h */
	char name[NAME_MAX + 1];
	char command[256];
	uint64_t start_time;      /* seconds since the epoch */
	uint64_t cpu_usec, rss;   /* as the guest last reported; rss in bytes */
	bool stopped;             /* by a signal such as SIGSTOP */
	struct copy_usage *usage; /* daemon/copies/usage.c */
	struct copy_settings settings;
	struct copy_stuck stuck;
	UT_hash_handle hh;
};

/* restart.c */

/* Recovers the copies that an earlier daemon left, and opens guest.sock. */
int copies_new(struct mosixd *d, struct err *e);
/* Returns -EPROTO if a guest of another MOSIX_PROTOCOL lives, which this mosixd would kill. */
int copies_check_protocol(struct err *e);
void copies_free(struct mosixd *d);
/* Sends all homes their lists, once, as soon as every inherited copy is accounted for. */
void copies_check_all_known(struct mosixd *d);

/* copies.c and creation.c */

struct copy *copies_find(struct mosixd *d, uint64_t job, uint32_t gen);
struct copy *copies_first(struct mosixd *d);
unsigned int copies_count(struct mosixd *d);
unsigned int copies_count_foreign(struct mosixd *d);
/* True if the queue counts the CPUs and memory of @c as taken. */
bool copy_holds_room(const struct copy *c);
/* Returns the GPUs that some process of a job may still use. */
uint64_t copies_held_cards(const struct mosixd *d);
void copy_cgroup(const struct copy *c, char *ret, size_t size);
/* Returns the copy whose cgroup contains @pid, or NULL. */
struct copy *copies_find_member(struct mosixd *d, pid_t pid);
/* The same, or the copy whose guest is @pid. */
struct copy *copies_find_pid(struct mosixd *d, pid_t pid);
/* Starts a guest for a new copy. Returns 0, or a negative errno with @e set. */
int copy_start(struct mosixd *d, const Mosix__JobSpec *spec, uint64_t job, uint32_t gen,
	       Mosix__GuestState state, struct copy **ret, struct err *e);
/*
 * Makes every change of c->state. The guest reports its state, so any step may occur. For
 * GUEST_ENDED, set c->exit_report first.
 */
void copy_set_state(struct copy *c, Mosix__GuestState state);
/* Sends @m to the copy's guest. Returns a negative errno while the guest is disconnected. */
int copy_send(struct copy *c, uint16_t type, const ProtobufCMessage *m);
/* Writes the copy's journal record. Logs a failure, and returns its negative errno. */
int copy_write_record(const struct copy *c);
/* Writes the job's command line to @ret, truncated to @size. */
void spec_command(const Mosix__JobSpec *spec, char *ret, size_t size);

/* traffic.c */

/* Returns the id of the copy's cgroup, or 0 if that does not exist. */
uint64_t copy_cgroup_id(const struct copy *c);
/* Returns the process that has the PID @inner in the copy, or 0. */
pid_t copy_find_process(const struct copy *c, pid_t inner);

/* end.c */

/* Kills the copy. Its home gets GuestExited once no process is left. */
void copy_kill(struct copy *c);
/* Lets the guest exit by itself, then forgets the copy without a report to its home. */
void copy_leave(struct copy *c);

/* home_messages.c */

/* True if a message of @home about a new copy of user @uid must wait (daemon/base/admission.h). */
bool copies_await_admission(struct mosixd *d, uint32_t home, uint32_t uid);
/*
 * True if this node's drain keeps out the job @s, which comes from the node @source, or 0 if it is
 * new. A drained home still takes a job that may need it and that holds up a drain wherever it is:
 * a child, whose parent cannot leave, and a job on another drained node.
 */
bool copies_drain_refuses(struct mosixd *d, uint32_t home, const Mosix__JobSpec *s,
			  uint32_t source);
/* Returns 0 if this node may take such a copy, else a negative errno with @e set. */
int copies_check_room(struct mosixd *d, uint32_t home, const Mosix__JobSpec *s, uint32_t source,
		      struct err *e);

/* dead_home.c */

/* Kills the copies of a job of user @uid, unless this node has a link to the job's home. */
void copies_abandon(struct mosixd *d, uint64_t job, uint32_t uid);

/* subscriptions.c */

extern const struct subscriptions copies_subscriptions;

#endif
