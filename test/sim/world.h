/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The model of the hand-over checker: three nodes, one job, guests, links, a journal, all kinds of
 * faults. Its daemons and guests drive the real state machines of policy/handover/ and
 * policy/life/, as mosixd and mosix-guest do. A world is a plain value without pointers, so it can
 * be copied, compared and hashed as bytes.
 */
#ifndef MOSIX_TEST_SIM_WORLD_H
#define MOSIX_TEST_SIM_WORLD_H

#include <stddef.h>
#include <stdint.h>

#include "policy/handover/guest_machine.h"
#include "policy/handover/handover.h"
#include "policy/life/life.h"
#include "policy/reconcile.h"

enum {
	NODES = 3,
	NO_NODE = NODES,
	SLOTS = 2, /* copies per node */
	LINE = 7,  /* messages in flight in one direction of a link */
	PIPE = 4,  /* the same between daemon and guest */
	STALE = 2, /* messages of an earlier connection that may still arrive */
	JOB = 7,
	MOVES = 8,
	/* Further states in SIM_LIST: two kinds of end, and a frozen source that was told to die.
	 */
	SIM_LOST = 13,
	SIM_SAVED,
	SIM_COMMITTED,
};

/* Messages besides enum handover_msg. */
enum { SIM_LIST = 1, SIM_EXITED, SIM_ACK, SIM_KILL, SIM_START, SIM_STARTED, SIM_NOT_STARTED };

/* What SIM_START orders, in its member "move". */
enum copy_origin { FROM_MOVE, FROM_PROGRAM, FROM_IMAGE, FROM_CHECKPOINT };
/* How a copy has ended. SIM_EXITED has it in its member "move". */
enum ending { ENDS_BY_EXIT, ENDS_LOST, ENDS_SAVED, ENDS_UNSTARTED };

enum { FLAG_COMMIT = 1, FLAG_SOURCE = 2, FLAG_REFUSED = 4 };

struct sim_msg {
	uint8_t kind;
	uint8_t move; /* in SIM_LIST, move, gen and flags hold two rows of 12 bits */
	uint8_t gen;
	uint8_t flags;
};

struct line {
	uint8_t count;
	struct sim_msg msg[LINE];
};

/* The true state of a copy, whatever its guest's machine says. The invariants are about this. */
enum body {
	BODY_FREE,  /* no such copy */
	BODY_EMPTY, /* a guest without processes: not yet restored, or killed after a commit */
	BODY_THAWED,
	BODY_FROZEN,
	BODY_EXITED,
	BODY_GONE,   /* guest and job processes are dead; the last event is still unread */
	BODY_REPORT, /* the same, but the daemon keeps a report until home acknowledges it */
};

enum worker { WORKER_NONE, WORKER_IDLE, WORKER_HOLDS_JOB };

/* A guest's worker, inspector or timer completes one of these tasks next. */
enum work {
	WORK_NONE,
	WORK_SEARCH,
	WORK_SEARCH_AGAIN,
	WORK_SEARCH_FROZEN,
	WORK_TIMER,
	WORK_START,
	WORK_COPY,
	WORK_PAUSE,
	WORK_SEND,
	WORK_END_DUMP, /* all images are at the destination */
	WORK_COMMIT,
	WORK_ABORT,
	WORK_PREPARE,
	WORK_RESTORE,
	WORK_BORROW,
	WORK_FAMILY, /* home orders the next step */
};

/* mosix-store, for a checkpoint. It does not run in NONE and DONE. */
enum store { STORE_NONE, STORE_OPEN, STORE_FILLED, STORE_CANCELLED, STORE_DONE };

struct sim_guest {
	uint8_t state, in_move, last_committed; /* struct guest_machine, with copy.move */
	uint8_t worker, work, store;
	uint8_t untidy; /* a dead worker has left files */
	uint8_t asked;  /* requests for a checkpoint that have no answer yet */
};

/* Messages between guest and daemon, besides the HANDOVER_GUEST_* events and commands. */
enum { SAY_HELLO = 32, SAY_STARTED, TELL_KILL };

struct word {
	uint8_t what;
	uint8_t move;
	uint8_t state; /* SAY_HELLO: enum handover_copy */
};

struct pipe {
	uint8_t count;
	struct word word[PIPE];
};

enum { TIMER_OFF, TIMER_RETRY, TIMER_GIVE_UP };

struct copy {
	uint8_t body;
	struct sim_guest guest;
	uint8_t gen;
	uint8_t move;      /* the guest's current or last move */
	uint8_t got;       /* destination: the images are here */
	uint8_t connected; /* to the current daemon */
	uint8_t view;      /* the daemon's view: enum handover_copy */
	uint8_t role;      /* of the daemon's machine: HANDOVER_SOURCE, ..., 0 = none */
	uint8_t state;
	uint8_t ref_move;
	uint8_t timer;
	uint8_t loan; /* if it borrows a process: BODY_THAWED or BODY_FROZEN, for the freezer */
	uint8_t is_outdated; /* the borrowed process has run since these images were made */
	uint8_t origin, ending;
	uint8_t has_image; /* it has taken the parked image */
	uint8_t lease;
	struct pipe up;   /* guest to daemon */
	struct pipe down; /* daemon to guest */
};

struct node {
	uint8_t up;          /* the daemon runs */
	uint8_t list_due;    /* GuestList is to be sent as soon as all guests are known */
	uint8_t held;        /* detached jobs are frozen here until home confirms them */
	uint8_t journal;     /* names it; rises with each reboot */
	uint8_t whole;       /* the connection with home is not cut */
	uint8_t home_sees;   /* home considers the connection up */
	uint8_t node_sees;   /* this node considers the connection up */
	struct line to_node; /* from home */
	struct line to_home;
	struct copy copies[SLOTS];
};

struct arbiter {
	uint8_t on;
	uint8_t state;
	uint8_t move;
	uint8_t gen;
	uint8_t source, destination; /* index of the node */
	uint8_t source_gone;
	uint8_t over;
	uint8_t timer;
	uint8_t noted;
};

struct parked {
	uint8_t gen, node; /* of the saved copy; gen 0 = not parked */
	uint8_t journal;   /* of the node on which it resumes; 0 = forgotten */
};

struct journal {
	uint8_t gen, node, move; /* struct handover_job; gen 0 = ended */
	uint8_t phase, ref_move, ref_gen, source, destination;
	uint8_t is_waiting; /* it has no try, but is not over */
	uint8_t is_starting, start_journal;
	struct parked parked;
	uint8_t is_unsafe;
};

struct stale {
	uint8_t used;
	uint8_t node;
	uint8_t to_home;
	struct sim_msg msg;
};

/* How many more events of each kind the search may inject. */
struct budget {
	uint8_t faults;
	uint8_t moves;
	uint8_t ends;  /* exits of the job, deaths of the deputy and SIGKILL */
	uint8_t noise; /* stale and repeated messages, reports of progress, pauses, retries */
	uint8_t saves; /* checkpoints, or with world.life.is_on also parkings */
};

/* The nodes' reports since home lost its journal in a reboot. */
struct recall {
	uint8_t on, is_over;
	uint8_t told[NODES]; /* 0: no report yet; 1: has reported; 2: is dead */
	struct sim_msg list[NODES];
};

enum root { ROOT_NONE, ROOT_ASKING, ROOT_CONVERTING, ROOT_RELEASING, ROOT_DONE };
enum process { PROCESS_PROGRAM, PROCESS_DEPUTY, PROCESS_DEAD };

/* See split.h. All is zero in a world without a split. */
struct split {
	uint8_t root, process;
	uint8_t result;    /* enum split_step, on its way to the root's guest */
	uint8_t is_frozen; /* the cgroup in which the process waits until ROOT_DONE */
	uint8_t has_target;
	uint8_t is_starting, has_moved, is_given_up, is_forgotten; /* the job's record */
	uint8_t has_run_away;                                      /* a restored copy has run */
	uint8_t has_lost_copy; /* one has exited, or a fault has hit it */
};

enum pass { PASS_NONE, PASS_HAS_RENAMED, PASS_HAS_MISSED };

/* See life.h. */
struct sim_life {
	uint8_t is_on; /* the job may be queued, parked or recovered */
	uint8_t is_queued, recovers;
	uint8_t is_held;  /* in the queue, by its user */
	uint8_t last_gen; /* of a try */
	uint8_t starts;   /* how often its program has begun */
	uint8_t end_gen, end_node;
	struct image {
		uint8_t saved, next, is_taken; /* its name */
		uint8_t runs;
	} image;

	/* Home's daemon forgets the rest when it ends. */
	uint8_t state, is_killed, entry, granted_node;
	uint8_t is_on_link; /* the start of its copy went over the present link */
	uint8_t never_ran, withholds_ack, is_leased;
	struct parked parked;
	uint8_t has_trouble, has_review, wants_pass, pass;
};

struct world {
	uint8_t home;
	uint8_t guessed;  /* a dead node's report was missing when home found the job */
	uint8_t detached; /* the job has no deputy, and has a record on disk */
	uint8_t must_end; /* the deputy is dead */
	uint8_t killed;   /* the user has sent SIGKILL */
	uint8_t hangs;    /* the worker that dumps the job's copy does nothing more */
	/*
	 * Each step of a guest is an action, and checkpoints and more faults can come between them.
	 * Otherwise a guest takes at once the steps that no other node can see, which leaves room
	 * for more faults elsewhere.
	 */
	uint8_t close_up;
	uint8_t last_move;
	uint8_t excused; /* the job may end: a needed copy died, or it was meant to end */
	struct journal journal;
	struct journal disk; /* the journal as last written to disk */
	struct recall recall;
	struct split split;
	struct sim_life life;
	uint8_t routes[MOVES]; /* for each move: source | destination << 4 */
	struct arbiter arbiter;
	struct budget budget;
	struct stale stale[STALE];
	struct node nodes[NODES];
};

/* Describes the first violation found; NULL if there is none yet. */
extern const char *sim_violation;
/* Set if a queue overflowed in the last step. The search then skips that step. */
extern bool sim_overflow;
/* How many more actions the arbiter's daemon performs before it is killed; negative = all. */
extern int sim_interrupt;
/* Rows of the tables that were taken, by role. */
extern uint8_t sim_rows[3][64];
extern uint8_t sim_guest_rows[96];

void sim_complain(const char *what);

/* The job runs at @start or, if @loads, is being restored there from a checkpoint. */
void world_init(struct world *w, unsigned int home, unsigned int start, bool loads);
/* Makes the job detached: it has no deputy, and survives a reboot of its home. */
void world_detach(struct world *w);

/* Notes that @c is about to exit or to fall to a fault, so that the job may end. */
void world_excuse(struct world *w, const struct copy *c);

/* Frees a copy whose guest is gone, or leaves its report if home may not know that it began. */
void copy_vanish(struct copy *c);

uint64_t world_hash(const struct world *w);

/* world.c: queues and links */
void line_push(struct line *l, struct sim_msg msg);
struct sim_msg line_pop(struct line *l);
void pipe_push(struct pipe *p, struct word word);
struct word pipe_pop(struct pipe *p);
void stale_add(struct world *w, unsigned int node, bool to_home, struct sim_msg msg);
bool is_local(const struct world *w, unsigned int node);
void send_to_node(struct world *w, unsigned int node, struct sim_msg msg);
void send_to_home(struct world *w, unsigned int node, struct sim_msg msg);
int step_machine(struct handover *m, const struct handover_event *ev,
		 struct handover_actions *acts);
struct sim_msg msg_of(const struct handover *m, const struct handover_action *a);
struct handover_event event_of(unsigned int from, struct sim_msg msg);
uint8_t timer_of(uint32_t ms);

/* home.c: home's daemon */
bool home_is_writing(const struct world *w);
struct handover_job journal_job(const struct world *w);
bool home_can_move(const struct world *w, unsigned int destination);
void home_start(struct world *w, unsigned int destination);
void home_persisted(struct world *w, bool ok);
void home_event(struct world *w, struct handover_event ev);
void home_message(struct world *w, unsigned int node, struct sim_msg msg);
void home_node_dead(struct world *w, unsigned int node);
/* Ends the search after a reboot. home_settle() then reads the lists that it has collected. */
void home_end_search(struct world *w);
/* Call it after each action. */
void home_settle(struct world *w);
void home_restart(struct world *w);
void home_reboot(struct world *w);
void home_link_down(struct world *w, unsigned int node);

/* node.c and guest.c: a node's daemon and its guests */
void node_message(struct world *w, unsigned int node, struct sim_msg msg);
void node_event(struct world *w, unsigned int node, unsigned int slot, struct handover_event ev);
void node_link(struct world *w, unsigned int node, bool up);
bool node_send_list(struct world *w, unsigned int node);
void node_guest_word(struct world *w, unsigned int node, unsigned int slot);
void node_lost_daemon(struct world *w, unsigned int node);
/* Gives a new guest its first event. */
void guest_create(struct copy *c, enum guest_event_kind first, unsigned int move);
bool guest_command(struct world *w, unsigned int node, unsigned int slot);
bool guest_hello(struct world *w, unsigned int node, unsigned int slot);
bool guest_progress(struct world *w, unsigned int node, unsigned int slot);
bool guest_report(struct world *w, unsigned int node, unsigned int slot);
bool guest_fail(struct world *w, unsigned int node, unsigned int slot);
bool guest_exit(struct world *w, unsigned int node, unsigned int slot);
bool guest_die(struct world *w, unsigned int node, unsigned int slot);
bool guest_store_ends(struct world *w, unsigned int node, unsigned int slot);
bool guest_signal(struct world *w, unsigned int node, unsigned int slot);
bool guest_await_family(struct world *w, unsigned int node, unsigned int slot);
bool guest_park(struct world *w, unsigned int node, unsigned int slot);
bool guest_save(struct world *w, unsigned int node, unsigned int slot);
bool guest_detour(struct world *w, unsigned int node, unsigned int slot);
bool guest_worker_dies(struct world *w, unsigned int node, unsigned int slot);
bool guest_store_fails(struct world *w, unsigned int node, unsigned int slot);
bool guest_cancel(struct world *w, unsigned int node, unsigned int slot);
bool guest_lose_lease(struct world *w, unsigned int node, unsigned int slot);
bool guest_matters(const struct copy *c);

/* act.c: the actions. Each comment starts with the fields of struct act that the action uses. */
enum act_kind {
	ACT_TO_HOME,       /* node: home handles the next message from it */
	ACT_TO_NODE,       /* node: handles the next message from home */
	ACT_STALE,         /* index: an old or duplicated message arrives */
	ACT_WORD,          /* node, slot: the daemon reads a message from the guest */
	ACT_COMMAND,       /* node, slot: the guest reads a command from the daemon */
	ACT_LIST,          /* node: sends GuestList to home */
	ACT_HELLO,         /* node, slot: guest finds the new daemon */
	ACT_PROGRESS,      /* node, slot: the guest's dump or restore advances */
	ACT_PERSISTED,     /* the journal is written */
	ACT_SYNC,          /* the journal reaches the disk */
	ACT_HOME_TIMER,    /* the arbiter's timer fires */
	ACT_TIMER,         /* node, slot: the copy's timer fires */
	ACT_DETECT_HOME,   /* node, what: home sees that the connection is cut */
	ACT_DETECT_NODE,   /* node, what: the node sees that the connection is cut */
	ACT_CONNECT,       /* node: its link with home comes up */
	ACT_RESTART,       /* node: its daemon restarts */
	ACT_ASK,           /* home handles a SplitRequest */
	ACT_ROOT,          /* the root's guest takes a step of its split */
	ACT_GRANT,         /* node: allocates what the waiting job needs. From here: life.h */
	ACT_ENTRY,         /* the entry in the queue takes its next step */
	ACT_UNHOLD,        /* the user releases it */
	ACT_REVIEW,        /* a timer of the parked job fires */
	ACT_PASS,          /* the pass over the parked images advances */
	ACT_RESUME,        /* node: gets the parked job */
	ACT_RENEW,         /* node, slot: the copy gets a lease */
	ACT_RESTORE,       /* node: is ready to restore the lost job */
	ACT_OUTLAST,       /* the last lease expires */
	ACT_HOLD,          /* the user holds the waiting job back */
	ACT_PARK,          /* node, slot: the copy ends and leaves an image */
	ACT_START,         /* node: a move to it is requested */
	ACT_FAIL,          /* node, slot: dump or restore fails. From here on: faults */
	ACT_EXIT,          /* node, slot: the job exits */
	ACT_DIE,           /* node, slot: the guest is killed */
	ACT_GIVE_UP,       /* the user cancels the move */
	ACT_KILL,          /* the deputy dies */
	ACT_NOT_PERSISTED, /* the journal cannot be written */
	ACT_CUT,           /* node: its connection with home is cut */
	ACT_CRASH,         /* node: its daemon is killed */
	ACT_INTERRUPT,     /* node, what: home's daemon dies while handling its message */
	ACT_POWER,         /* node: loses power */
	ACT_DEAD,          /* node: is declared dead */
	ACT_TWICE,         /* node, what: the next message will come twice */
	ACT_REPORT,        /* node, slot: the guest reports progress */
	ACT_SIGKILL,       /* the user sends SIGKILL. From here on: only with world.close_up */
	ACT_SAVE,          /* node, slot: the guest is asked for a checkpoint */
	ACT_CANCEL,        /* node, slot: home cancels it */
	ACT_STORE_FAILS,   /* node, slot */
	ACT_DETOUR,        /* node, slot: the worker pauses the job, or the moment is bad */
	ACT_FAMILY,        /* node, slot: the copy waits for the others of its family */
	ACT_WORKER_DIES,   /* node, slot */
	ACT_LEASE,         /* node, slot: the lease ends */
	ACT_SIGNAL,        /* node, slot: the user's SIGKILL reaches the guest; no fault */
	ACT_STORE_ENDS,    /* node, slot: likewise */
	ACT_KINDS,
};

struct act {
	uint8_t kind;
	uint8_t node;
	uint8_t what;
};

/* Performs @act. Returns false, with @w unchanged, if it is not possible now. */
bool act_do(struct world *w, struct act act);
/*
 * Performs the first possible action in a fixed order, without faults or timers. Returns false if
 * there is none.
 */
bool act_work(struct world *w);
/* act_list() lists the actions of @w, possible now or not, and returns the count. */
#define ACTS_MAX 256
size_t act_list(const struct world *w, struct act ret[ACTS_MAX]);
void act_print(struct act act);

/* judge.c */
/* Clears the cache of worlds that came to rest. Call it when the tables change. */
void judge_forget(void);
void judge_state(const struct world *w);
/* Checks that, without further faults, the cluster comes to rest in a correct state. */
void judge_rest(struct world w, bool verbose);
void world_print(const struct world *w);

#endif
