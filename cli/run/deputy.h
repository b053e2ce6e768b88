/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deputy represents a job on its home node until the job has ended and all its output is
 * delivered. mosix-run, mosix-line and mosix-batch use it. It is one poll() loop, without threads.
 *
 *	deputy.c         the loop, start and end
 *	deputy_daemon.c  the daemon's messages, the path of the job link, reconnecting
 *	deputy_descriptors.c  chooses the job's descriptors, and warns of missing ones
 *	deputy_stream.c  copies output and keys between the user's descriptors and the link
 *	deputy_family.c  does what an automatic child needs beyond that
 *	deputy_input.c   copies input from pipes and files
 *	deputy_signal.c  signals, job control, foreground and background
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_H
#define MOSIX_CLI_RUN_DEPUTY_H

#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/signalfd.h>

#include "cli/run/command/options.h"
#include "cli/run/deputy/job_start.h"
#include "cli/run/user/group_witness.h"
#include "cli/run/user/input_peek.h"
#include "cli/run/user/typed_ahead.h"
#include "cli/run/user/user_descriptors.h"
#include "cli/run/user/user_io.h"
#include "common/err.h"
#include "common/net/channel.h"
#include "job/link/endpoint.h"

/* A pipe or file that the job reads. */
struct deputy_input {
	struct ufd *from;        /* NULL: the stream is no such input */
	struct input_peek *peek; /* NULL: reading it consumes it, unless @is_reopened */
	uint64_t read;
	bool ended;
	bool on_demand;
	uint64_t demanded; /* bytes that were read on demand */
	uint32_t wanted;   /* bytes of the next read, if it is on demand */
	/* The job may have opened the file itself, so the deputy leaves its offset alone. */
	bool is_reopened;
	bool has_offset; /* the job has opened it, and has left it at @offset */
	off_t offset;
};

/* Signal n is bit n - 1. */
struct deputy_parking {
	bool is_parked;
	bool has_warned;       /* that the next SIGINT kills the job */
	uint8_t interrupt_key; /* this and the next two are as in Parking */
	uint64_t fatal_signals, ignored_signals;
	uint64_t waiting_signals; /* the job may not have got these yet */
};

struct deputy {
	const struct run_opts *opts;
	struct job_nodes allowed;
	struct user_io io;
	struct user_descriptors descriptors;
	pid_t caller; /* our parent at the start */

	struct chan *daemon; /* NULL while there is no daemon */
	int64_t redial_at;   /* ms, as clock_ms() */

	uint64_t job; /* 0 until the job is started */
	bool started;
	bool start_unknown;       /* the start was requested, but its outcome is unknown */
	int parent_fd;            /* a pidfd of @caller until that ends; else -1 */
	bool never_ran;           /* the start has failed before the program could begin */
	uint32_t start_error;     /* exit status if the job could not be started, else 0 */
	char *error_text;         /* error text of JobStartResult, or of JobEnded for a lost job */
	uint32_t node;            /* where the job runs */
	Mosix__Reply *node_table; /* the reply to OP_NODES, with --verbose or --on */

	/* If not NULL, the start waits for a mosixd that does not run, and sets this meanwhile. */
	bool *awaits_daemon;

	/* With --queue. */
	enum { TURN_NONE, TURN_AWAITED, TURN_DUE } turn; /* due: the request must be sent again */
	uint64_t waiting_job;
	uint32_t start_signal; /* has ended the waiting job; 0 = none */

	struct endpoint *ep;
	uint32_t gen; /* generation of the copy at the other end of the path */
	bool path_up;
	int64_t path_down_at; /* when the path last went down, or the deputy began; ms */
	struct chan *direct;  /* direct path to the guest; NULL: through the daemon */

	struct ufd tty_in, tty_out;
	bool leaves_keys; /* to other processes, until the job waits for them */
	struct typed_ahead typed_ahead;
	struct ufd extra[LINK_STREAM_END - LINK_EXTRA];
	struct ufd *outputs[LINK_STREAM_END]; /* by stream; NULL: it is no output of this job */
	struct deputy_input inputs[LINK_STREAM_END];
	bool is_unused[LINK_STREAM_END]; /* see Descriptor.unused */
	size_t input_count;
	struct ufd last_words;     /* standard error, which the job has closed … */
	int64_t last_words_until;  /* … and when we close it too; 0 = not pending */
	bool input_doubled;        /* the job has read input that another process got too */
	int64_t keyboard_check_at; /* when to check again whether we may read the keyboard */

	int sigfd;
	sigset_t caller_mask;
	int64_t held_since;       /* when a signal was first seen to wait for the start; 0 = none */
	uint64_t ignored_signals; /* by the caller; signal n is bit n - 1 */
	struct group_witness witness;
	struct deputy_parking parking;
	int64_t stop_deadline;       /* deadline to stop ourselves without LINK_STOPPED; 0 = none */
	int64_t kill_deadline;       /* to die of a SIGKILL that we have passed on; 0 = none */
	bool cont_again;             /* repeat LINK_CONT once the job has all keys: ^Z may be one */
	int64_t stale_stop_until;    /* until then, LINK_STOPPED belongs to a stop that is over */
	bool no_job_control;         /* no shell controls us: the job is never in the background */
	int64_t stale_sigstop_until; /* like @stale_stop_until, for a stop by SIGSTOP */
	bool cont_under_way;         /* after a SIGSTOP: the job has not been continued yet */
	bool stopped_self;           /* the next SIGCONT ends a stop that we caused ourselves */

	/* The main process has ended with @main_status; its output may still be in flight. */
	bool main_ended;
	uint32_t main_status;
	uint64_t forwarded_signals; /* signals that were forwarded; signal n is bit n - 1 */
	int64_t output_at;          /* when output last made progress */

	/* The order between the output of an automatic child and its calls. */
	uint64_t written[LINK_STREAM_END]; /* by LINK_FLUSH */
	uint64_t posted[LINK_STREAM_END]; /* that offset, at the last post of a thread that wrote it
					   */
	uint64_t stalled[LINK_STREAM_END]; /* 1 + the offset at which its reader has stopped */
	bool has_new_want;                 /* since the last poll() */

	/* The first process of an automatic child has ended, and we were forked for the rest. */
	bool is_heir;
	int predecessor; /* a pipe whose end lets the former deputy exit; or -1 */

	bool ended, lost, pulled;
	uint32_t status; /* as wait(2) returns it */
	uint64_t cpu_usec, max_rss;
	int own_error;    /* negative errno: the deputy itself has failed */
	int output_error; /* negative errno: output could not be written */
};

/*
 * After the user has killed the job, the deputy drops the remaining output if the reader takes none
 * of it for this long.
 */
#define DEPUTY_ABANDON_MS 2000

/* Result of deputy_run(). */
struct deputy_end {
	int exit_status; /* valid if @signal is 0 */
	int signal;      /* the signal to die by; 0 = exit */
};

/* deputy.c */
void deputy_init(struct deputy *d, const struct run_opts *opts);
void deputy_done(struct deputy *d);

/*
 * Requests the job and waits until it runs. Returns 0, or a positive exit status with a message in
 * @e.
 */
int deputy_start(struct deputy *d, struct err *e);
/* Does the same for the job that a split has made of this process. */
int deputy_adopt(struct deputy *d, struct err *e);
/* Relays the job's streams and signals until it ends. */
struct deputy_end deputy_run(struct deputy *d);
/*
 * Ends like the job, so that the parent sees the same wait status: returns the exit status for
 * main(), or dies by the job's signal.
 */
int deputy_end(const struct deputy_end *end);
/* Names this process after the job's program, so that ps and top show what the user started. */
void deputy_set_title(const char *program);

/* ---- internal to the deputy's files */

/* Prints one line on standard error, in raw as well as cooked terminal mode. */
void deputy_say(struct deputy *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* deputy_daemon.c */

/* Receives and sends frames until neither makes progress. */
void deputy_daemon_run(struct deputy *d);
/* Handles one frame from the control channel. */
void deputy_daemon_message(struct deputy *d, const struct chan_frame *f);
void deputy_daemon_redial(struct deputy *d);
/* Drops the connections to daemon and guest. */
void deputy_daemon_hang_up(struct deputy *d);
/* Returns true if the job has been unreachable for longer than a move takes. */
bool deputy_daemon_is_lost(const struct deputy *d);
void deputy_daemon_send_ack(struct deputy *d);
/* Sends a signal through the daemon instead of the job link. Returns false without a daemon. */
bool deputy_daemon_signal(struct deputy *d, int sig);
/* Likewise sends SIGTERM to all processes of the job. */
bool deputy_daemon_terminate_all(struct deputy *d);

/* deputy_descriptors.c */

/* Finds the descriptors for the job. Returns 0, or a negative errno with @e set. */
int deputy_descriptors_find(struct deputy *d, struct err *e);
/* Begins to serve them once the job runs. @taken is JobStartResult.descriptors. */
void deputy_descriptors_start(struct deputy *d, bool taken);
/* Handles LINK_OFFSET. */
void deputy_descriptors_note_offset(struct deputy *d, unsigned int stream, uint64_t offset);
/* Leaves the user's files where the ended job has stopped. */
void deputy_descriptors_give_back(struct deputy *d);
/* Returns the descriptors to the user, because the job has to wait. */
int deputy_descriptors_put_off(struct deputy *d);

/* deputy_family.c */

/* True if the control message @f has to wait for output. */
bool deputy_family_holds(struct deputy *d, const struct link_frame *f);
/* Posts the semaphores that have waited for output. */
void deputy_family_post(struct deputy *d);
/* Handles LINK_FLUSH, LINK_WANT, LINK_CALL and LINK_LEADS, and ignores other messages. */
void deputy_family_obey(struct deputy *d, const struct link_frame *f);
/* Call it when the job uses @stream. Returns true, and fails the deputy, if it must not. */
bool deputy_family_refuses(struct deputy *d, unsigned int stream);
/* Signals the other members of our process group. Returns 0 or an errno. */
int deputy_family_kill_group(struct deputy *d, int sig);
/* Handles LINK_ORPHANS. Ends this process, and returns in a fork of it. */
void deputy_family_hand_over(struct deputy *d, int status);

/* deputy_input.c */

void deputy_input_add(struct deputy *d, unsigned int stream, struct ufd *from);
void deputy_input_set_on_demand(struct deputy *d, unsigned int stream);
/* Returns the descriptor to poll before deputy_input_read(), or -1. */
int deputy_input_wanted(struct deputy *d, unsigned int stream);
void deputy_input_read(struct deputy *d, unsigned int stream);
/* Handles LINK_WANT. */
void deputy_input_want(struct deputy *d, unsigned int stream, uint64_t offset, uint32_t count);
/* Leaves each pipe just behind the last byte that the job is known to have read. */
void deputy_input_settle(struct deputy *d);
void deputy_input_note_offset(struct deputy *d, unsigned int stream, uint64_t offset);
/* Does the same as deputy_input_settle() for files, once the job has ended. */
void deputy_input_give_back(struct deputy *d);

/* deputy_stream.c */

void deputy_stream_init(struct deputy *d);
/* Adds a descriptor of the kind DESCRIPTOR_STREAM. */
void deputy_stream_add(struct deputy *d, const Mosix__Descriptor *from);
/* These use one struct pollfd for each stream below endpoint_stream_end(). */
void deputy_stream_want(struct deputy *d, struct pollfd *ret);
void deputy_stream_transfer(struct deputy *d, const struct pollfd *p);
/* Writes as much received output as possible without blocking. */
void deputy_stream_flush(struct deputy *d);
/* Returns the terminal to the user, with the keys that the ended job has not read. */
void deputy_stream_leave_terminal(struct deputy *d);
/* Closes the outputs that have reached their end. Returns true if it closed any. */
bool deputy_stream_close_ended(struct deputy *d);
/* Returns true if the user killed the job by a signal and nobody reads its remaining output. */
bool deputy_stream_is_abandoned(struct deputy *d);
/* Returns true if all of the job's output is delivered, up to the end of each stream. */
bool deputy_stream_is_delivered(struct deputy *d);
/* Returns true if no received output waits to be written. */
bool deputy_stream_is_idle(struct deputy *d);

/* deputy_signal.c */

/* Holds signals back during the start: the program runs before the deputy learns of that. */
void deputy_signal_hold(const struct deputy *d);
/* Gives signals their usual effect on the deputy once one has waited for a second. */
void deputy_signal_release_late(struct deputy *d);
int deputy_signal_init(struct deputy *d);
void deputy_signal_read(struct deputy *d);
/* These let the user end a parked job (doc/scheduling.md). Pass all keys of a raw terminal. */
void deputy_signal_note_parked(struct deputy *d, const Mosix__Parking *m);
void deputy_signal_note_keys(struct deputy *d, const uint8_t *keys, size_t len);
/*
 * Handles the job's reports that it stopped or ended, and stops or continuations that are due.
 * Returns true if it handled any.
 */
bool deputy_signal_handle_stops(struct deputy *d);
/* Tells the job whether it is in the foreground, and sets raw mode if the job owns the keys. */
void deputy_signal_update_terminal(struct deputy *d);
/* Stops the deputy, or with @group its process group, so that the user gets the shell back. */
void deputy_signal_stop_now(struct deputy *d, int sig, bool group);

#endif
