/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-guest owns one copy of a job. It obeys the daemon, outlives it, and tells the next one what
 * it needs to know. It has three layers:
 *
 * - The state machine (policy/handover/guest_machine.h) says what happens in a move or checkpoint.
 * - The files that include this header turn what happens into events, and perform the actions:
 *
 *	main.c      sets up the process and its modules, and runs the event loop
 *	dispatch.c  dispatches the messages of mosixd
 *	lifecycle.c starts the job, signals it, and follows its stops and its end
 *	move/       steps the machine; is source and destination of moves and checkpoints
 *
 * - Every other file is a module with its own header and private state. It reads the copy
 *   (job_copy.h), and reaches the layer above only through a callback.
 *
 * To give the job something new that must survive a move, write a module as network.h does, create
 * it in main.c, pack it in move/carried_state.c, and call it from the actions. If the move must
 * wait for it, add a state to the table, and teach the checker (test/sim/guest.c) the new action.
 */
#ifndef MOSIX_JOB_GUEST_GUEST_H
#define MOSIX_JOB_GUEST_GUEST_H

#include <errno.h>
#include <stdint.h>

#include "job/guest/daemon_connection.h"
#include "job/guest/event_loop.h"
#include "job/guest/family/family_socket.h"
#include "job/guest/job_copy.h"
#include "job/guest/kill_orders.h"
#include "job/guest/lease.h"
#include "job/guest/measure/stats.h"
#include "job/guest/mount_watch.h"
#include "job/guest/move/explain.h"
#include "job/guest/move/store_process.h"
#include "job/guest/network/network.h"
#include "job/guest/network/socket_names.h"
#include "job/guest/output_barrier.h"
#include "job/guest/relayed_files.h"
#include "job/guest/streams.h"
#include "job/guest/tether/tether.h"
#include "job/guest/user_names.h"

struct guest {
	struct job_copy copy;
	Mosix__GuestAssign *assignment; /* NULL in a spare guest */
	bool is_successor;              /* see standby.h */
	uint32_t state_serial;          /* serial of the last change that init reported */
	uint64_t signal_seq;            /* number of the last signal accepted from home */

	struct carried *carried;
	struct daemon_connection *daemon;
	struct explain *explain;
	struct family_socket *family_socket;
	struct kill_orders *kill_orders;
	struct lease *lease;
	struct mount_watch *mounts;
	struct network *network;
	struct probes *probes;
	struct socket_names *socket_names;
	struct stats *stats;
	struct store_process *store;
	struct streams *streams;
	struct tether *tether;
	struct travel *travel;
	struct relayed_files *relayed;
	struct output_barrier *barrier;
	struct user_names *names;
};

/* move/step.c */

/* Performs one action for the event @ev; see enum guest_action. */
typedef void guest_action_fn(struct guest *g, const struct guest_event *ev);

/* Each file lists the actions that it performs. */
extern guest_action_fn *const guest_job_actions[GUEST_ACTIONS];
extern guest_action_fn *const guest_move_actions[GUEST_ACTIONS];
extern guest_action_fn *const guest_source_actions[GUEST_ACTIONS];
extern guest_action_fn *const guest_save_actions[GUEST_ACTIONS];
extern guest_action_fn *const guest_destination_actions[GUEST_ACTIONS];

void guest_step_init(void);
/* Gives the machine an event, and performs the actions. Nothing else changes the guest's state. */
void guest_step(struct guest *g, struct guest_event ev);
/* The same, as in GUEST_STEP(g, CANCEL, .text = why). */
#define GUEST_STEP(g, ...) guest_step(g, (struct guest_event){.kind = GUEST_ON_##__VA_ARGS__})

/* dispatch.c */
extern const struct daemon_handlers guest_daemon_handlers;
/* Tells mosixd that this process is the guest now; see standby.h. */
void guest_announce_successor(struct guest *g);

/* lifecycle.c */
void guest_job_init(struct guest *g);
/* Takes m->spec. Borrows @bundle, which may be -1; see job/init/init.h. */
void guest_start(struct guest *g, Mosix__GuestStart *m, int bundle);
/* Tells home that GuestStart has failed. The process then ends. */
void guest_start_failed(struct guest *g, int error, bool exec, enum cause cause, const char *text);
int guest_build_container(struct guest *g, struct err *e);
/* Makes the child @init the first process of the copy. Returns 0 or -errno. */
int guest_job_adopt(struct guest *g, pid_t init, struct err *e);
/* Call it for the struct guest @arg when @init has its /proc, and before the job runs. */
int guest_job_take_proc(void *arg, pid_t init, struct err *e);
/* Watches init and its state file, after a start or a restore. */
void guest_job_watch(struct guest *g);
/* Gives up the priority with which the guest has started an automatic child. */
void guest_job_end_boost(const struct guest *g);
/* Reads the state file now and handles any change. */
void guest_job_read_state(struct guest *g);
/* True if init is gone, or has reported the end of the main process. */
bool guest_job_has_ended(const struct guest *g);
/* Returns the report of the job's end, or NULL before GUEST_DO_SEND_EXITED. */
Mosix__GuestExited *guest_job_exited(void);
/* Has init deliver @sig. Returns false if the job cannot accept a signal now. */
bool guest_signal(struct guest *g, int sig, bool group);
/* Call it for the deputy's SIGCONT. Returns false if that only follows one that the job has had. */
bool guest_takes_continue(struct guest *g);
/* Tells home of a signal that it has not sent itself, because its series may have to pause. */
void guest_report_signal(struct guest *g, int sig);
/* Puts the job's main process in the foreground or background of its terminal. */
void guest_set_foreground(struct guest *g, bool foreground);
/* Makes the main process an orphan. */
void guest_end_parent(void);
void guest_signal_from_home(struct guest *g, const Mosix__GuestSignal *m);
void guest_job_before_wait(struct guest *g);
/*
 * Kills all processes of the copy and removes its cgroup. Leaves those that do not die in time to
 * mosixd. Returns false if some may run again.
 */
bool guest_kill_all(struct guest *g);
/* Kills the job when the guest ends, and waits until the files in its /dev/shm are delivered. */
void guest_job_quit(struct guest *g);

/* move/source.c */
void guest_source_init(struct guest *g);
/* Freezes a job that mosixd has marked during a move or checkpoint (freeze_mark.h). */
void guest_source_freeze_for_memory(struct guest *g);
/* True while the loop runs on because some threads have yet to freeze. */
bool guest_source_is_freezing(void);
void guest_source_take_over(struct guest *g); /* in a successor */
void guest_source_begin(struct guest *g, const Mosix__MoveBegin *m);

/* move/checkpoint.c */
void guest_save_order(struct guest *g, const Mosix__CheckpointRequest *m);
store_ended_fn guest_save_stored;

/* move/destination.c */
void guest_destination_prepare(struct guest *g, Mosix__MovePrepare *m);        /* takes m->spec */
void guest_destination_bulk(struct guest *g, const Mosix__MoveRef *m, int fd); /* takes fd */

/* move/passed_signals.c */
void guest_take_passed_signals(struct guest *g, const Mosix__MoveSignals *m);

#endif
