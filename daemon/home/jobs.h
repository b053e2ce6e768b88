/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The jobs that were started on this node, wherever they run. */
#ifndef MOSIX_DAEMON_HOME_JOBS_H
#define MOSIX_DAEMON_HOME_JOBS_H

#include <ev.h>
#include <stdint.h>
#include <uthash.h>

#include "ckpt/process/cpu_features.h"
#include "common/err.h"
#include "common/time_budget.h"
#include "daemon/base/events.h"
#include "daemon/base/process.h"
#include "daemon/home/checkpoints.h"
#include "daemon/home/deputy/input_relay.h"
#include "daemon/home/kill_routing.h"
#include "daemon/journal.pb-c.h"
#include "policy/handover/handover.h"
#include "policy/life/life.h"
#include "proto/mosix.pb-c.h"

struct client;
struct decision_note;
struct move;
struct move_request;
struct mosixd;
struct node;
struct job_search;
struct queued_move;

/* Exit statuses of mosix-run, as is usual for programs that run other programs. */
#define EXIT_FAILED 125
#define EXIT_CANNOT_RUN 126
#define EXIT_NOT_FOUND 127

/* The most signals that can be pending at home for one job. */
#define JOB_SIGNALS_MAX 64u

/* daemon/network/ keeps this state for each job that has its own network. */
struct job_network {
	uint32_t routed_to; /* the node that the relay knows for it; 0 = none */
	uint64_t awaits;    /* the run of mosix-gateway after which it starts; 0 = none */

	/* Replicas only. */
	bool listens, busy; /* GuestServing */
	uint32_t weight;    /* as the gateway has it; 0: no new connections */
	int64_t retired_ms; /* when it was told to end, by clock_ms(); 0 = not */
	bool holds_signals; /* its clients may finish first */
};

/* daemon/moves/pull.c keeps this state for a job whose tether has asked for home. */
struct job_pull {
	char why[192];          /* what the job was doing, as in Pull.text */
	uint32_t cause;         /* as in Pull */
	bool waits;             /* likewise */
	uint8_t successes;      /* how often it has come home */
	uint8_t repeats;        /* see program_count_repeats() */
	uint8_t failures;       /* moves that have failed in a row */
	uint8_t refusals;       /* how often home has given up */
	int64_t stays_until_ms; /* balancing leaves it at home until then, by clock_ms() */
	int64_t declines_until_ms;
	int64_t retries_at_ms;         /* meanwhile, for a call that waits */
	int64_t listens_away_until_ms; /* home has had no room for a listener of the queue */
	uint8_t lacks_room;            /* how often that has happened */
	int64_t spreads_from_ms;       /* see pull_to_spread() */
	uint8_t spreads;
	struct time_budget searches; /* for the servers that it asks for */
};

/* daemon/queue/ keeps this state for a job of the queue, and for one with a time limit. */
struct job_queued {
	uint64_t grant;        /* serial of the room in which it starts */
	uint64_t node_journal; /* NodeInfo.journal of that node */
	bool timed_out;        /* its time limit has passed */
	uint64_t ran_ms;       /* what counts against its time limit, */
	int64_t counted_ms;    /* up to this time of clock_ms(); 0 = its start */
};

/* daemon/home/start/ keeps this state until the job runs. */
struct job_start {
	size_t spec_bytes;               /* size of argv and envp; 0 unless the job is starting */
	int bundle;                      /* its real descriptors, until its guest has them; or -1 */
	ProtobufCBinaryData first_input; /* as in JobStart */
	uint64_t epoch;                  /* of the node's link when GuestStart was sent */
	struct ev_timer timer;           /* kills the job if it does not start in time */
	struct {
		uint64_t epoch;
		unsigned int seconds;
		bool for_room; /* the order waits behind other starts, and no time counts */
	} wait;                /* for how long that link to its node has been up meanwhile */
	bool lacked_memory;    /* its node did not have the declared memory */
};

/* How the node of a starting job was chosen. */
struct job_placement {
	bool by_policy;        /* balancing chose the node, so home may try another */
	bool best;             /* mosix-run --best: choose the best node even if home is idle */
	bool or_home;          /* mosix-run --or-home: run at home if no allowed node takes it */
	uint8_t retries;       /* how often it was placed again */
	uint32_t claimed_load; /* the load that home assumes its node to have */
};

/* daemon/moves/split.c keeps this state for the members of a family. */
struct job_split {
	uint32_t target; /* the node for a borrowed process, until the move begins */
	bool skips_rounds;
};

/* The signals that the copy has not acknowledged (signals.c). */
struct job_signals {
	uint64_t seq; /* number of the newest signal */
	unsigned int count;
	unsigned int held; /* the newest ones, which wait for a barrier of /mfs */
	uint8_t list[JOB_SIGNALS_MAX];
	uint32_t pids[JOB_SIGNALS_MAX]; /* not 0: list[i] is only for this process */
	uint64_t to_all;                /* bit i: list[i] is for all processes */
	/* A SIGSTOP has had no SIGCONT since. */
	bool awaits_cont;
	bool has_sent_stop; /* the same, even if somebody else has continued the deputy */
	/* Until then, a stop of the deputy belongs to a SIGSTOP that has had its SIGCONT. */
	int64_t late_stop_ms;
};

/* twins.c keeps this state. */
struct job_twins {
	bool exist; /* or have existed */
	bool has_missed_list;
	bool are_ending; /* the job's end waits for them to go */
	uint32_t *pids;  /* of the last list, ascending */
	size_t count, capacity;
};

/* daemon/moves/ keeps this state. */
struct job_move {
	struct move *arbiter;         /* of the move under way, or NULL */
	uint64_t number;              /* of that move; 0 = none */
	struct move_request *request; /* the move that balancing requested, or NULL */
	struct queued_move *queued;   /* the next move; waits for this one or for a link */
	char *problem;                /* why the last move failed, or NULL */
	enum cause cause;             /* of that problem */
	uint32_t count;               /* committed moves */
	uint8_t bring_tries;          /* attempts to bring the job home */
	char bring_problem[160];      /* why the last attempt failed */

	/* The move as the journal records it. */
	enum handover_phase phase;
	struct handover_ref ref;
	uint32_t source, destination;
};

/* The last report of the current copy (GuestStats), and the totals of the earlier copies. */
struct job_usage {
	uint64_t cpu_usec, rss;           /* rss in bytes */
	uint32_t demand, used, processes; /* demand: runnable tasks, used: CPUs; both in 1/1000 */
	uint64_t net_bytes, net_rate;     /* TCP traffic; the rate in bytes/s */
	uint64_t earlier_cpu_usec, earlier_net_bytes;
};

/* Whose fault it is that a job's program has certainly not begun. */
enum never_ran {
	MAY_HAVE_RUN,
	NEVER_RAN_FOR_NODE, /* another try may succeed */
	NEVER_RAN_FOR_HOME, /* home could not record the job, which costs it no try */
	NEVER_RAN_FOR_JOB,  /* it would fail on any node */
};

/* How the job has ended. */
struct job_end {
	enum never_ran never_ran;
	uint32_t status;      /* as from wait(2) */
	uint64_t max_rss;     /* bytes */
	bool lost;            /* it has no exit status, as when its node died */
	bool returns;         /* it goes back into the queue */
	char reason[ERR_MAX]; /* why it was lost or did not start, or a warning */

	Mosix__GuestExited *delayed; /* see job_retry_end() */
	uint32_t delayed_from;
};

/* The state of the job's record (record.h), and the answers that wait for it. */
struct job_record {
	unsigned int pending_writes; /* to disk (job_store.h) */
	bool has_end;                /* the journal has recorded the end */
	bool withholds_start;        /* JobStartResult waits until the record is on disk */
	bool withholds_ack;          /* the guest keeps its report until the end is recorded */
};

/* survivors.c keeps this state. */
struct job_reboot {
	bool loses_nothing; /* by the reboot that is under way */
	bool may_have_lost; /* by an earlier one */
};

/* What its user has been told (warnings.h). */
struct job_warned {
	bool of_clock, of_tied_workers;
	uint64_t child_line; /* a hash of the latest line from a child's deputy */
};

struct job {
	struct mosixd *d;
	uint64_t id;
	struct life life; /* only daemon/home/ changes it; see life.h */
	/*
	 * The one copy that counts as the job: its generation, its node, and the number of the move
	 * that created it. Any other copy is stale or belongs to a move in progress.
	 */
	struct handover_job copy;
	Mosix__JobSpec *spec; /* argv and envp are freed once the job has started */
	char command[256];
	uint64_t start_time;     /* seconds since the epoch */
	int64_t born_usec;       /* the same, by clock_usec() */
	uint32_t start_node;     /* the node on which it started */
	struct cpu cpu_features; /* union of the features of all nodes where it has run */
	struct cpu former_cpu;   /* with --recover: those of its checkpoint, if registers differ */
	bool keeps_registers;    /* a CPU with others has refused its checkpoint or parked image */

	struct process deputy; /* pid 0 = detached */
	struct ev_io deputy_died;
	struct client *client; /* the deputy's connection; NULL while disconnected */
	bool job_link_up;      /* the job link between deputy and guest has a path */
	struct input_relay input;

	struct job_search *search;       /* after a reboot, until the job is found (job_search.c) */
	struct decision_note *decisions; /* the most recent ones, oldest first */
	struct job_start start;
	struct job_placement placement;
	struct job_split split;
	struct job_signals signals;
	struct job_move move;
	struct job_usage usage;
	struct job_end end;
	struct job_record record;
	struct job_checkpoints checkpoints;
	struct job_network network;
	struct job_pull pull;
	struct job_kill kill;
	struct job_twins twins;
	struct job_queued queued;
	struct job_reboot reboot;
	struct job_warned warned;
	UT_hash_handle hh;
	struct job *next_dropped;
};

/*
 * A job leaves the table when it is over, but is freed only after the current event. So no call
 * invalidates a pointer to a job, or a walk through the table.
 */
struct job *jobs_find(struct mosixd *d, uint64_t id);
struct job *jobs_first(struct mosixd *d);
struct job *jobs_find_deputy(struct mosixd *d, pid_t pid);
unsigned int jobs_count(struct mosixd *d);
/* Allocates the number of a new move. Returns 0 or a negative errno. */
int jobs_next_move(struct mosixd *d, uint64_t *ret);

/* Exactly one of these three is true. */
bool job_is_starting(const struct job *j);
bool job_is_under_way(const struct job *j);
bool job_has_ended(const struct job *j);

/* True if it has a whole copy, as far as home knows. That may be moving or frozen. */
bool job_runs(const struct job *j);
/* True if it runs and MOSIX has not frozen it. A stop signal does not count. */
bool job_is_active(const struct job *j);
/* True until its move has decided where it runs. */
bool job_is_moving(const struct job *j);
/* True from the end of the saved copy until the next one runs, or the job ends. */
bool job_is_parked(const struct job *j);
/* True after a reboot, until the job has been found. */
bool job_is_sought(const struct job *j);
bool job_awaits_recovery(const struct job *j);
/* Returns the parent job of a child, the job of a part, or 0. */
uint64_t job_freezes_with(const struct job *j);
/* True if it stands still for one of @reasons (enum life_freeze). */
bool job_is_frozen(const struct job *j, unsigned int reasons);
#define JOB_HELD_BY_USER (LIFE_FROZEN_BY_USER | LIFE_FROZEN_WITH_FAMILY)
#define JOB_HELD (JOB_HELD_BY_USER | LIFE_FROZEN_FOR_MEMORY)
/* True if it has not begun, and another try may succeed. */
bool job_may_start_again(const struct job *j);
/*
 * True until the disk shows that a job of the queue runs. It must not move meanwhile: if home lost
 * power, it would miss the job on its first node, and start it again.
 */
bool job_looks_unstarted(const struct job *j);

extern const struct subscriptions home_subscriptions;

#endif
