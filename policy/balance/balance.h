/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides where jobs run: placement at their start and moves afterwards. Each node has its own
 * balancer, which works from what gossip brings; daemon/balance/ and mosix-sim call it.
 *
 * The code is pure: facts go in, and a decision with its numbers comes out. The time comes with the
 * facts, and random numbers come from a seed. The balancer remembers only the consequences of its
 * decisions: debits (load promised to a node), time of residence and the cost of moves.
 *
 * balance.c has the set-up, balance_decide() and balance_explain(). placement.c places and accepts
 * jobs and has balance_claim() and balance_exported(). history.c records what has happened, leave.c
 * has balance_why_stays(), overlap.c limits the moves at a time, and reasons.c names the reasons.
 *
 * The caller follows these rules:
 *
 * - Call balance_decide() once a second, after the samples, and as soon as a move has ended
 *   (balance_moved(), balance_refused()): a second move may follow within the same second. The
 *   balancer may decide further moves meanwhile: call it again until it returns false, or until
 *   balance_moves_at_once() moves are under way.
 * - Before a job starts on another node or moves there, ask that node. It calls balance_accept()
 *   with @claimed set to load_there, or to balance_claim() for a start. If it refuses, call
 *   balance_refused() here and retry: balance_place() at once (up to PLACE_TRIES times, then the
 *   job starts at home), balance_decide() at its next turn. Gossip is seconds old; asking makes
 *   placement nearly as good as with fresh numbers. If every allowed node has refused a start
 *   and home is not among them, ask the last one again with the claim for PLACE_TRIES refusals.
 * - A peer's reply carries its load. Pass that to balance_heard() before calling balance_refused(),
 *   or put it, with its age, into the facts of the next view.
 * - Number a job before placing it. Refusals are stored by job number, and a placed job counts
 *   against its node until home calls balance_forget().
 * - Pass the exact list of jobs in every call, including balance_place() and balance_accept(): it
 *   tells which jobs have come and gone since the last sample. Those two and balance_exported()
 * need not get every job for which balance_is_resting() holds.
 *
 * Sources: Amir, Awerbuch, Barak, Borgstrom, Keren, "An opportunity cost approach for job
 * assignment in a scalable computing cluster" (cost); Barak & Braverman, "Memory ushering in a
 * scalable computing cluster"; Harchol-Balter & Downey, "Exploiting process lifetime distributions
 * for dynamic load balancing" (age against the cost of moving).
 */
#ifndef MOSIX_POLICY_BALANCE_BALANCE_H
#define MOSIX_POLICY_BALANCE_BALANCE_H

#include <stddef.h>

#include "policy/balance/facts.h"

struct balance;

/* Settings; balance_config_init() gives the defaults. */
struct balance_config {
	uint32_t self;           /* this node's number */
	double hysteresis;       /* h: a move must save (1 + h) times its cost at the target */
	uint32_t residency_ms;   /* least stay after arrival; memory and owner override it */
	uint32_t home_threshold; /* load index below which new jobs stay at home; 0 = never */
	uint32_t memory_reserve; /* MiB to keep free on a node; 0 = 5 %, at least 64 */
	uint32_t near_load;      /* nodes within this many load units of the best are equal */
	double fill_ms_per_mib;  /* for which a job stands still to get memory that has arrived */
};

void balance_config_init(struct balance_config *c, uint32_t self);

/*
 * Returns a new balancer, or NULL if out of memory. @with is NULL, or a balancer that outlives the
 * new one and shares its survey buffer with it; that saves memory in a program with thousands of
 * balancers.
 */
struct balance *balance_new(const struct balance_config *c, uint64_t seed, struct balance *with);
struct balance *balance_free(struct balance *b); /* returns NULL */
void balance_configure(struct balance *b, const struct balance_config *c);

/* The facts for one call. The balancer does not use them after it returns. */
struct balance_view {
	int64_t now_ms;                 /* monotonic */
	const struct node_facts *self;  /* runnable: the leaving view */
	const struct node_facts *nodes; /* other live nodes; runnable as they report it */
	size_t node_count;
	uint32_t cluster;             /* number of live nodes, this one included */
	const struct job_facts *jobs; /* the jobs that run here */
	size_t job_count;
	bool drain;        /* all jobs must leave */
	bool expel;        /* guests must leave: reclaim, or the owner's order */
	bool off;          /* no moves for load; drain, expel and memory still apply */
	bool in_parallel;  /* drain and expel may move several jobs at a time */
	uint32_t own_work; /* tasks outside the jobs here, in 1/1000, that placement leaves out */
	uint32_t granted_mib; /* of this node, to jobs of the queue that have not come yet */
	/*
	 * Returns true if @job can run on a CPU with @node's features, or if that is not known yet.
	 * NULL means always.
	 */
	bool (*fits)(void *arg, const struct job_facts *job, const struct node_facts *node);
	/*
	 * Returns true if a job that starts on @node could move here later, or if that is not
	 * known. NULL means always.
	 */
	bool (*returns)(void *arg, const struct node_facts *node);
	void *arg;
};

enum balance_reason {
	BALANCE_NOTHING, /* nothing to do, or no better node */
	BALANCE_LOAD,    /* the job is cheaper on the target */
	BALANCE_MEMORY,  /* memory runs out here */
	BALANCE_OWNER,   /* guests make room for the owner */
	BALANCE_DRAIN,
	BALANCE_FILES, /* the job moves towards its files */
	BALANCE_HOME,  /* placement: home's load is below the threshold */
	BALANCE_BEST,  /* placement: least marginal cost */
	BALANCE_ONLY,  /* placement: no other node is allowed, reachable or as roomy */
	/* Reasons why a job stays, for balance_explain(): */
	BALANCE_STAYS_LOCKED,
	BALANCE_STAYS_RESIDENCY,
	BALANCE_STAYS_COST,    /* no node is cheaper by enough */
	BALANCE_STAYS_YOUNG,   /* the job is too young for the move to pay */
	BALANCE_STAYS_NOWHERE, /* no node may take the job */
	BALANCE_STAYS_BUSY,    /* another move is under way here */
	BALANCE_STAYS_UNMOVABLE,
	BALANCE_STAYS_OFF,
	BALANCE_STAYS_LISTENS,
	BALANCE_STAYS_PULLED,
	/* The numbers travel between nodes, so new reasons come last. */
	BALANCE_ROOM, /* a waiting job needs the room of this one */
	BALANCE_REASONS,
};

/* Returns "load", "memory", … for logs and JSON. */
const char *balance_reason_name(enum balance_reason r);
/* Returns the sentence for users, without a full stop. @r may come unchecked from the wire. */
const char *balance_reason_sentence(uint32_t r);

struct balance_decision {
	enum balance_reason reason;
	uint64_t job;
	uint32_t to;                    /* target node; this node if the job stays */
	double cost_here;               /* marginal cost that the job's leaving saves here */
	double cost_there;              /* marginal cost of the job on the cheapest candidate */
	double threshold;               /* cost_here must exceed it */
	uint32_t load_here, load_there; /* load indices before the move */
	uint32_t memory;                /* MiB that the job needs on the target */
	uint32_t move_ms;               /* expected duration of the move */
	uint32_t downtime_ms;           /* the part of move_ms in which the job stands still */
	uint32_t age_needed_ms;         /* the job must be older; UINT32_MAX: it gains too little */
	uint32_t files_node;            /* the node whose files the job uses most; 0: none */
	double files_time;              /* time lost away from files_node, per unit of CPU work */
	bool one_way;                   /* placement: the job cannot move home from the target */
};

/*
 * Chooses at most one job to leave this node, trying the reasons in this order: drain, memory,
 * owner (expel, or NODE_OWNER_BUSY while the owner's work waits for a CPU), load and files.
 *
 * Returns true if a job is to move: @ret names the job and the target, which is debited at once.
 * Otherwise only @ret->reason is valid; balance_explain() gives the numbers.
 *
 * Drain and expel ignore JOB_STAYS, JOB_FROZEN, JOB_LISTENS and JOB_PULLED, but
 * respect JOB_LOCKED. A job may always go home, even if its home takes no guests.
 */
bool balance_decide(struct balance *b, const struct balance_view *v, struct balance_decision *ret);

#define BALANCE_MOVES_MAX 16u

/* Returns how many moves may leave @self at a time, at most. @in_parallel is as in the view. */
uint32_t balance_moves_at_once(const struct node_facts *self, bool in_parallel);
/* Returns true if @n has the CPUs, memory and network to be one end of @count moves of @mib. */
bool balance_can_overlap(const struct balance *b, const struct node_facts *n, size_t count,
			 uint64_t mib);

/*
 * Decides that @j moves to node @to for a waiting job, and debits that node. Returns false if
 * something holds the job, or the node cannot take it.
 */
bool balance_make_room(struct balance *b, const struct balance_view *v, const struct job_facts *j,
		       uint32_t to, struct balance_decision *ret);

/* Reports, for users, what balance_decide() would decide about @j. Has no effect on decisions. */
void balance_explain(struct balance *b, const struct balance_view *v, const struct job_facts *j,
		     struct balance_decision *ret);

/* Why a node cannot take a job that must leave another node. */
enum balance_why {
	BALANCE_WHY_NONE, /* no obstacle: the job may come */
	BALANCE_WHY_DRAINED,
	BALANCE_WHY_BLOCKED,
	BALANCE_WHY_FULL,
	BALANCE_WHY_OWNER,
	BALANCE_WHY_CLASS,
	BALANCE_WHY_NO_MOVES,
	BALANCE_WHY_ALLOWED, /* the job's user does not allow the node */
	BALANCE_WHY_MEMORY,
	BALANCE_WHY_REFUSED, /* the node itself refused a moment ago */
	BALANCE_WHY_CPU,
};

/* Returns why @n, one of @v's nodes, cannot take @j. Used to explain decisions to users. */
enum balance_why balance_why_stays(struct balance *b, const struct balance_view *v,
				   const struct job_facts *j, const struct node_facts *n);

/* Returns true if @j adds nothing to its node's load, nor to the memory that is promised there. */
bool balance_is_resting(const struct job_facts *j);

/* A new job that needs a node. */
struct place_request {
	struct job_facts job; /* demand: the expected one; 1000 if unknown */
	bool best;            /* mosix-run -b: ignore the home threshold */
	bool any_home;        /* home may be used; false if -r leaves it out */
};

#define PLACE_TRIES 6u

/*
 * Chooses the node on which a new job starts, and debits it at once. @v is the home node's view.
 *
 * With @rq->any_home this never fails: if no node has room, the one with the most free memory is
 * chosen (BALANCE_ONLY). Without it, @ret->to is 0 and the reason is BALANCE_STAYS_NOWHERE if no
 * allowed node takes the job.
 *
 * @ret->cost_here is the cost at home, or 0 if home is ruled out. The job starts elsewhere if that
 * cost exceeds @ret->threshold.
 */
void balance_place(struct balance *b, const struct balance_view *v, const struct place_request *rq,
		   struct balance_decision *ret);

/*
 * Returns the load index to claim when asking the node in @d to start a job that was refused
 * @refused times. The last of the PLACE_TRIES tries claims more, because the job has to run
 * somewhere. The last half of the tries accept any load if home has no room for the job or may not
 * run it.
 */
uint32_t balance_claim(const struct balance_decision *d, uint32_t refused);
/* Records the facts that a peer has just sent. They apply until a view has newer ones. */
void balance_heard(struct balance *b, int64_t now_ms, const struct node_facts *n);
/*
 * Records that @node refused @job; it knows its load better than gossip does. The job avoids that
 * node for a while.
 */
void balance_refused(struct balance *b, int64_t now_ms, uint64_t job, uint32_t node);
/*
 * Records the end of a move. The duration of a successful one improves the estimate for the next.
 */
void balance_moved(struct balance *b, int64_t now_ms, uint64_t job, uint32_t node, bool ok,
		   uint32_t took_ms, uint32_t memory_mib);
/* Improves the estimate of what moves take from a move that this balancer did not decide. */
void balance_learn(struct balance *b, uint32_t took_ms, uint32_t memory_mib);
/* Forgets a job that has ended, wherever it ran. Do not call it for a job that has only left. */
void balance_forget(struct balance *b, uint64_t job);

/*
 * Returns the runnable tasks, in 1/1000, that this node reports to node @to. It is the number by
 * which this node would judge a request from @to:
 *
 * - It includes jobs that have just come or are about to, and that no sample shows yet. Otherwise
 *   many nodes would ask at once for a place that only one can have.
 * - It excludes jobs that have ended, because a home that starts one job after another must learn
 *   at once where a CPU is free. (The exporting view of MOSIX would look busy for some seconds more
 *   to keep off herds; here balance_accept() does that.)
 * - It excludes new jobs of @to, which has debited them itself.
 */
uint32_t balance_exported(struct balance *b, const struct balance_view *v, uint32_t to);

/*
 * Decides at the target, by its own fresh numbers, whether a job that another node sends may come.
 * If it returns true, the job counts here from now on. @claimed is the load index that the sender
 * expects to find. @j->age_ms is 0 for a job that is about to start.
 */
bool balance_accept(struct balance *b, const struct balance_view *v, const struct job_facts *j,
		    uint32_t claimed);

#endif
