/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Internals of the balancer, for policy/balance/ only: what it remembers (history.c), the survey of
 * nodes on which it bases a decision (survey.c), and the reasons for a move.
 */
#ifndef MOSIX_POLICY_BALANCE_BALANCE_PRIV_H
#define MOSIX_POLICY_BALANCE_BALANCE_PRIV_H

#include "policy/balance/balance.h"
#include "policy/balance/cost.h"
#include "policy/random.h"

enum {
	TARGETS_MAX = 80,  /* nodes per decision; a random subset if there are more */
	DEBITS_MAX = 8192, /* one home may fill all CPUs of a cluster at once */
	REFUSALS_MAX = 128,
	LEFT_MAX = 4 * BALANCE_MOVES_MAX, /* moves that end within a sample */
	HEARD_MAX = 32,

	SAMPLE_MS = 1000,  /* time between two samples of a node */
	DEBIT_MS = 30000,  /* longest life of a debit */
	PENDING_MS = 1500, /* a decided move must have started by then */
	REFUSED_MS = 2000, /* back-off after a refusal; doubles each time */
	FAILED_MS = 5000,  /* back-off after a failed move; doubles, too */
	REFUSED_MAX_MS = 120000,
};

/* The flags that keep a job from every move, and from those that nobody has ordered. */
#define HELD_ALWAYS (JOB_MOVING | JOB_UNMOVABLE | JOB_LOCKED)
#define HELD_UNLESS_FORCED (HELD_ALWAYS | JOB_STAYS | JOB_FROZEN | JOB_LISTENS | JOB_PULLED)

/* Load that was promised to a node and does not show in its numbers yet. */
struct debit {
	uint64_t job;
	uint32_t node;
	uint32_t tasks;  /* 1/1000 */
	uint32_t memory; /* MiB */
	int64_t made_ms;
	int64_t settled_ms; /* when the job arrives or arrived, as far as is known */
};

/* Load that has left this node but may still show in its samples. */
struct left {
	int64_t until_ms;
	uint32_t tasks, memory; /* 1/1000; MiB */
};

/* Facts that a peer sent outside of gossip. */
struct heard {
	struct node_facts facts;
	int64_t at_ms;
};

struct refusal {
	uint64_t job;
	uint32_t node; /* 0 = any */
	uint32_t times;
	int64_t until_ms;
};

/* The estimated duration of a move: fixed_ms + per_mib_ms · MiB. */
struct move_cost {
	double fixed_ms, per_mib_ms;
};

/* A node as a decision sees it: its facts with the debits added. */
struct target {
	const struct node_facts *facts;
	struct cost_node cost;
	double room; /* MiB above its reserve */
	bool priced; /* cost_node_price() was called */
};

/* How a survey counts this node's own load. */
enum survey_as {
	SURVEY_LEAVING, /* only the load that a leaving job would escape */
	SURVEY_NOW,     /* all load that is known to be here or on its way */
};

struct survey {
	const struct balance_view *view;
	struct cost_scale scale;
	struct target here;
	double tasks;    /* all tasks here; here.cost.tasks may leave some out */
	double promised; /* MiB promised to jobs here that have not taken them yet */
	struct target nodes[TARGETS_MAX];
	size_t count;
	size_t base; /* nodes[] from this index on were added for one job */
	bool some;   /* the view has more nodes than the survey */
};

struct balance {
	/*
	 * The fields that are read every second come first: with thousands of balancers in one
	 * process, each cache line costs a miss.
	 */
	size_t debit_count, heard_count, refusal_count, left_next, pending_count;
	double others[2]; /* 1/1000 tasks here outside jobs: last sample, the one before */
	int64_t others_ms;
	bool moved; /* a move has ended since the last sample */
	struct survey *survey;
	bool borrowed; /* the survey belongs to another balancer */
	struct balance_config config;
	struct random random;
	struct move_cost move_cost;
	uint32_t large_moves; /* that the network seems to carry at a time; at least 1 */
	struct debit *debits; /* never NULL */
	size_t debit_capacity;
	struct debit pending[BALANCE_MOVES_MAX]; /* the moves that were decided */
	struct left left[LEFT_MAX];
	struct heard heard[HEARD_MAX];
	struct refusal refusals[REFUSALS_MAX];
};

/* history.c: what the balancer remembers */

/* Debits @node with job @j, which will arrive there in @arrives_ms. Returns the debit. */
const struct debit *history_debit(struct balance *b, int64_t now_ms, const struct job_facts *j,
				  uint32_t node, uint32_t arrives_ms);
/*
 * Sums the debits of node @n. @coming gets the tasks (in 1/1000) that its facts cannot show yet,
 * and @memory their MiB. @there gets the tasks that its facts should show unless the jobs have
 * ended.
 */
void history_sum_debits(struct balance *b, int64_t now_ms, const struct node_facts *n,
			double *coming, double *there, double *memory);
/* Drops the debits of the jobs that have arrived on this node. */
void history_arrived(struct balance *b, const struct balance_view *v);
void history_expire(struct balance *b, int64_t now_ms);
void history_sum_left(const struct balance *b, int64_t now_ms, double *tasks, double *memory);
/* Returns @n, or newer facts that balance_heard() has recorded for that node. */
const struct node_facts *history_newest_facts(struct balance *b, int64_t now_ms,
					      const struct node_facts *n);
bool history_is_refused(const struct balance *b, int64_t now_ms, uint64_t job, uint32_t node);
/* Debits the target of @d, a decision about @j, and keeps the move as pending. */
void history_begin_move(struct balance *b, int64_t now_ms, const struct job_facts *j,
			const struct balance_decision *d);
bool history_is_pending(const struct balance *b, uint64_t job);
/* Forgets the pending moves that are no longer under way. Returns the MiB of the other ones. */
uint64_t history_prune_pending(struct balance *b, const struct balance_view *v);
uint32_t history_move_ms(const struct balance *b, const struct job_facts *j);
/* Returns the part of a move's expected duration in which the job stands still. */
uint32_t history_downtime_ms(const struct balance *b, const struct job_facts *j);

/* survey.c: the nodes that a decision compares */

/* Records, from a new sample, how many tasks here belong to no job. */
void survey_note_sample(struct balance *b, const struct balance_view *v);
/* Fills b->survey from @v. The survey is valid until the next call. */
void survey_make(struct balance *b, const struct balance_view *v, enum survey_as as);
/* Returns true if a task that runs alone is clearly faster on @a than on @b. */
bool node_is_faster(const struct node_facts *a, const struct node_facts *b);
bool job_allows_node(const struct job_facts *j, uint32_t node);
uint32_t node_reserve(const struct balance *b, const struct node_facts *n);

enum pick_for {
	PICK_PLACE,  /* a new job */
	PICK_LOAD,   /* a cheaper node, with some memory to spare */
	PICK_GROW,   /* room for the size that the job will soon reach */
	PICK_MEMORY, /* room for the job's present size */
	PICK_LEAVE,  /* the same, even on a node with NODE_MEMORY_LOW */
};

struct pick {
	struct target *target; /* NULL: none */
	double cost;           /* marginal cost on the target */
};

/* Returns true if @j may go to @t, fits into its memory and was not refused there lately. */
bool pick_allows(struct balance *b, const struct target *t, const struct job_facts *j,
		 enum pick_for what);
/* Makes the same test, but returns the obstacle. */
enum balance_why pick_why(struct balance *b, const struct target *t, const struct job_facts *j,
			  enum pick_for what);
/*
 * Returns true if a new job could not move back here from @t. If this node takes no part in moves,
 * a job could not leave it either, so no target counts as one-way.
 */
bool target_is_one_way(const struct survey *s, const struct target *t);
/* Picks the target with the least marginal cost below @limit; @r breaks ties and near ties. */
struct pick pick_target(struct balance *b, struct random *r, const struct job_facts *j,
			enum pick_for what, double limit);
/* Returns the marginal cost of @j on @t, which must not count the job yet. */
double target_cost(struct survey *s, struct target *t, const struct job_facts *j);
/* Returns the time that @j itself would need on @t for a unit of work. */
double target_time(struct survey *s, const struct target *t, const struct job_facts *j);
/* Returns this node as it would be without @j. */
struct target here_without(struct survey *s, const struct job_facts *j);
/* Returns the cost that this node saves if @j leaves. */
double here_cost(struct survey *s, const struct job_facts *j);

/* overlap.c: several moves at a time */

/* Adds a move to the pending ones, whose jobs have @moving_mib. Returns true if @ret names one. */
bool decide_further(struct balance *b, const struct balance_view *v, uint64_t moving_mib,
		    struct balance_decision *ret);
/* Learns from a successful move how many large ones may overlap. */
void overlap_learn(struct balance *b, uint32_t took_ms, uint32_t memory_mib);

/* leave.c, memory_shortage.c, cheaper_node.c: decide_*() return true if @ret names a move. */

bool leave_is_drained(const struct balance_view *v);
bool decide_drain(struct balance *b, const struct balance_view *v, struct balance_decision *ret);
bool decide_owner(struct balance *b, const struct balance_view *v, struct balance_decision *ret);
bool decide_memory(struct balance *b, const struct balance_view *v, struct balance_decision *ret);
bool decide_load(struct balance *b, const struct balance_view *v, struct balance_decision *ret);
/* Explains a job that must leave, as if it were first in line. Returns false if it may stay. */
bool leave_explain(struct balance *b, const struct balance_view *v, const struct job_facts *j,
		   struct balance_decision *ret);
/* Returns true if @j could move for load at all, so that a search for a target makes sense. */
bool can_move_for_load(const struct balance *b, const struct balance_view *v,
		       const struct job_facts *j);
/* Applies the test for a load move to @j alone. */
void load_explain(struct balance *b, const struct balance_view *v, const struct job_facts *j,
		  struct balance_decision *ret);

/* Fills @ret with the numbers of @j. @p is where the job would go; it may have no target. */
void decision_fill(struct balance *b, const struct job_facts *j, const struct pick *p,
		   struct balance_decision *ret);

#endif
