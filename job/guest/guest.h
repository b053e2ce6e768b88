/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-guest: the process that owns one copy of a job. It obeys the daemon and decides nothing;
 * it outlives the daemon and tells the next one what it needs to know. Only for job/guest_*.c.
 *
 *	main.c         arguments, event loop, the end
 *	daemon_link.c       the connection to the daemon, messages
 *	lifecycle.c          start, signals, state and end of the job
 *	stats.c        what it uses
 *	relay.c        stdio <-> endpoint <-> path
 *	move.c         decisions, the engine's events
 *	move_source.c       a move away
 *	move_destination.c  a move to here
 *	socket_names.c      names of sockets after a move
 *	probes.c       how fast the job writes its memory and opens files
 *	late_memory.c         memory that comes after the job
 *	carried_state.c        what travels besides the images
 *	checkpoint.c         a checkpoint
 *	store_process.c        the process that writes and reads checkpoints
 *	lease.c        keeps a job from running beside its recovered copy
 */
#ifndef MOSIX_JOB_GUEST_GUEST_H
#define MOSIX_JOB_GUEST_GUEST_H

#include "ckpt/engine/engine.h"
#include "ckpt/memory/write_rate.h"
#include "ckpt/movable/movable.h"
#include "common/net/channel.h"
#include "common/net/preamble.h"
#include "job/container/container.h"
#include "job/container/stdio_ends.h"
#include "job/container/usage.h"
#include "job/guest/keeper.h"
#include "job/link/endpoint.h"
#include "proto/mosix.pb-c.h"
#include <errno.h>
#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

/* A channel in the event loop. */
struct guest_chan {
	struct chan *c;
	ev_io io;
};

/* The move that the copy takes part in; id 0 = none, or one to or from a checkpoint. */
struct guest_move {
	uint64_t id;
	uint32_t gen; /* that it makes */
	struct engine *engine;
	ev_io engine_io;
	ev_timer retry;   /* source: somebody walks a directory */
	ev_tstamp looked; /* source: whether it can move */
	ev_tstamp give_up;
	int64_t frozen_usec; /* source: when the job was frozen for its dump */
	unsigned int doubts; /* source: looks in a row that did not tell whether a walk begins */
	uint64_t faults;     /* source: at the last of these */
	ev_tstamp told;      /* progress, last */
	bool decided, commit;
	bool died;                    /* source: worker and criu without a word */
	bool takes_pages;             /* the destination: see MovePrepared */
	uint32_t stream_version;      /* likewise */
	bool dumps;                   /* source: the worker was told to */
	bool urgent;                  /* source: see MoveBegin */
	uint32_t bandwidth, downtime; /* source: see [moves] in mosixd.conf(5) */
	bool paused;                  /* source: the job stands still while the worker looks */
	uint8_t token[PREAMBLE_TOKEN];
	uint8_t key[ENGINE_KEY_SIZE];
	char address[64]; /* source: of the destination's daemon */
	uint16_t port;
	struct engine_inherit inherit[ENGINE_INHERIT_MAX]; /* destination */
	size_t inherit_count;
	uint8_t *state; /* destination: the blob; inherit keys point into it */
	struct steps steps;
};

struct guest {
	struct ev_loop *loop;
	struct call_waits waits; /* of the job's threads, at the last freeze */
	uint64_t job;
	uint32_t gen;
	char *cgroup;
	char *tree; /* "/" at home, else where the home node's tree is mounted */

	Mosix__GuestState state;
	Mosix__JobSpec *spec;
	bool built; /* container */
	struct container container;
	struct stdio stdio;
	struct endpoint *ep;

	pid_t init;  /* 0 = none */
	int init_fd; /* pidfd */
	ev_io init_io;
	int error_fd; /* while the job's program is being started */
	ev_io error_io;
	int watch_fd;  /* inotify on the state file */
	int mounts_fd; /* the mount namespace of the job */
	ev_io watch_io;
	struct init_spec init_spec;
	uint32_t state_serial; /* of the last change that init reported */
	uint32_t status;       /* with it */
	bool stopped;
	bool main_ended;  /* status is final */
	bool drained;     /* init is gone and the terminal's output taken */
	uint64_t max_rss; /* bytes */
	Mosix__GuestExited exited;
	ev_timer stats;
	double stats_interval; /* seconds */
	struct usage usage;
	uint64_t net_bytes, net_rate; /* as the daemon counts them */
	struct usage_told {
		uint64_t rss, net_rate;
		uint32_t demand, processes;
		bool stopped;
	} told;

	struct guest_chan daemon;
	ev_timer redial;
	struct guest_chan direct;
	bool path; /* LINK_UP was said */
	bool write_waits[LINK_STREAMS];
	bool frozen;         /* nothing is put into or taken from the job */
	uint64_t signal_seq; /* of the last signal from home that was taken */
	ev_io pipe_io[3], tty_io;

	struct guest_sockets {
		ev_timer timer; /* until their names are put back */
		ev_io io;       /* the process that does */
		pid_t pid;      /* of that; 0 = none */
		int pidfd;
	} sockets;
	struct write_rate write_rate; /* as last measured; zeros before that */
	uint32_t open_rate;           /* the same: job/guest/open_rate.h */
	struct guest_probe {
		int64_t next_ms; /* of clock_ms(): no measurement starts earlier */
		pid_t pid;       /* the process that measures; 0 = none */
		int pipe;        /* brings its result */
		ev_io io;
	} writes_probe, opens_probe;
	struct guest_late {
		struct late_pages *pages; /* that the job misses; NULL: none */
		ev_io io;
		ev_idle idle;
		struct keeper keeper; /* has their descriptors, too */
	} late;
	struct guest_store {
		pid_t pid; /* 0 = none */
		int pidfd, order;
		int stream; /* to it, until the worker has that */
		ev_io io;
	} store;
	struct guest_save {
		uint64_t req; /* 0 = none */
		bool uses_engine;
		uint64_t bytes;
		int64_t downtime_usec;
	} save;
	struct guest_lease {
		ev_timer timer;
		int64_t until_ms;
		bool expired; /* the job must stay frozen */
		struct keeper keeper;
		int64_t deadline_ms; /* the keeper's */
	} lease;
	uint64_t input_skip; /* bytes of standard input that the job got before its checkpoint */
	struct guest_move move;
	uint64_t move_done; /* the last one that is over, and how: to be said again when asked */
	bool move_commit;

	/* The last message before the process ends; it is said again if the daemon changes. */
	uint16_t farewell;
	uint8_t *farewell_body;
	size_t farewell_len;
	bool farewell_sent, over;

	ev_prepare prepare;
};

/* daemon_link.c */
int guest_daemon_init(struct guest *g);
/* Dropped without a connection: GuestHello will say what matters. */
void guest_send(struct guest *g, uint16_t type, const ProtobufCMessage *m);
/* Sends what is queued now, not when the loop waits again. Not while a message is dispatched. */
void guest_daemon_push(struct guest *g);
/* Sends @m as the last message; the process ends when the daemon has taken it. */
void guest_farewell(struct guest *g, uint16_t type, const ProtobufCMessage *m);
void guest_daemon_settle(struct guest *g);

/* lifecycle.c */
void guest_job_init(struct guest *g);
void guest_start(struct guest *g, Mosix__GuestStart *m); /* takes m->spec */
/* Watches init and its state file; after a start and after a restore. 0 or negative. */
int guest_job_watch(struct guest *g, struct err *e);
void guest_job_unwatch(struct guest *g);
/* Looks at the state file now. */
void guest_job_look(struct guest *g);
/* False: it cannot be taken now. */
bool guest_signal(struct guest *g, int sig, bool group);
/* Whether the terminal is for the job's main process. */
void guest_ground(struct guest *g, bool foreground);
void guest_signal_from_home(struct guest *g, const Mosix__GuestSignal *m);
void guest_job_settle(struct guest *g);
/* Whatever is left of the copy dies; then its group is removed. False if something does not die. */
bool guest_kill_all(struct guest *g);
#define GUEST_TREE_MAX 64
/* Returns the path of the home node's "/", which may be @buf. */
const char *guest_find_tree(const struct guest *g, char buf[GUEST_TREE_MAX]);
/* Tell home the result of GuestStart. After a failure the process ends. */
void guest_tell_started(struct guest *g);
void guest_start_failed(struct guest *g, int error, bool exec, const char *text);
int guest_build(struct guest *g, struct err *e);

/* stats.c */
void guest_stats_init(struct guest *g);
void guest_stats_start(struct guest *g);
void guest_stats_stop(struct guest *g);
/* Tells at once. */
void guest_stats_soon(struct guest *g);
/* The daemon says that it seems to be busy. */
void guest_stats_wake(struct guest *g);
void guest_stats_net(struct guest *g, const Mosix__GuestNet *m);

/* relay.c */
void guest_relay_init(struct guest *g);
void guest_relay_settle(struct guest *g);
void guest_relay_stop(struct guest *g);
/* The terminal's output as far as there is room: it goes before what is told of the job then. */
void guest_relay_take_tty(struct guest *g);
void guest_relay_end(struct guest *g); /* init is gone: no more output than there is */
bool guest_relay_finished(const struct guest *g);
void guest_link_up(struct guest *g, const Mosix__LinkUp *m, int fd);
void guest_link_down(struct guest *g);
void guest_link_frame(struct guest *g, const struct chan_frame *f);

/* move.c */
void guest_move_init(struct guest *g);
void guest_move_decision(struct guest *g, const Mosix__MoveDecision *m);
/* Of an engine call: a worker that is gone says why in an event that is still to come. */
static inline bool guest_move_refused(int r)
{
	return r < 0 && r != -EPIPE && r != -ECONNRESET;
}
/* Starts the engine for the move in @m, or says why not. */
int guest_move_spawn(struct guest *g, enum engine_role role, struct err *e);
void guest_move_watch(struct guest *g);
void guest_move_ref(struct guest *g, uint16_t type); /* sends a MoveRef */
/* How far it is: for people, and a sign of progress for the arbiter. Home measures from "frozen" on
 * how long the job was stopped. */
void guest_move_tell(struct guest *g, const char *phase, uint64_t bytes);
/* The same, but not too often. */
void guest_move_progress(struct guest *g, const Mosix__MoveProgress *m);
/* Logs the sentence, and passes it to the user who waits for the move. */
void guest_move_warn(struct guest *g, const char *text);
void guest_move_fill(const struct guest *g, Mosix__MoveFailed *m, bool refused, char *text);
/* The engine is not needed any more, and no descriptor or memory of the move. */
void guest_move_release(struct guest *g);
void guest_move_over(struct guest *g, bool commit);

/* move_source.c */
void guest_source_begin(struct guest *g, const Mosix__MoveBegin *m);
void guest_source_event(struct guest *g, struct engine_event *ev);
void guest_source_decided(struct guest *g, bool commit);
void guest_source_retry(struct guest *g);
/* Sends the job to mosix-store. Ends with guest_save_resumed() or guest_save_failed(). */
void guest_source_save(struct guest *g, const char *name);
/* Ends a checkpoint, or a move before its vote, if there is one. */
void guest_source_give_up(struct guest *g, const char *why);

/* checkpoint.c */
void guest_save_order(struct guest *g, const Mosix__CheckpointOrder *m);
void guest_save_cancel(struct guest *g, const char *why);
void guest_save_progress(struct guest *g, uint64_t bytes);
void guest_save_resumed(struct guest *g);
void guest_save_failed(struct guest *g, const char *text);
/* mosix-store has ended; without a @result it was killed. */
void guest_save_stored(struct guest *g, const Mosix__GuestSaved *result);

/* store_process.c */
void guest_store_init(struct guest *g);
int guest_store_start(struct guest *g, const char *verb, const Mosix__CheckpointOrder *order,
		      struct err *e);
void guest_store_cancel(struct guest *g);

/* lease.c */
/* If the job needs a lease and is frozen, this sets lease.expired: the first grant thaws it. */
void guest_lease_start(struct guest *g);
void guest_lease_granted(struct guest *g, const Mosix__Lease *m);

/* move_destination.c */
void guest_destination_prepare(struct guest *g, Mosix__MovePrepare *m);        /* takes m->spec */
void guest_destination_bulk(struct guest *g, const Mosix__MoveRef *m, int fd); /* takes fd */
/* Starts the job from a checkpoint. */
void guest_destination_load(struct guest *g, const Mosix__CheckpointOrder *order);
void guest_destination_event(struct guest *g, struct engine_event *ev);
void guest_destination_decided(struct guest *g, bool commit);

/* obstacles.c: what keeps the job from moving. *ret is the caller's, movable_done(). */
int guest_check(struct guest *g, struct movable *ret);
void guest_check_request(struct guest *g, const Mosix__GuestCheck *m);
/* Why this is no good moment to freeze the job for a move, which soon may be otherwise. */
struct guest_moment {
	bool unknown; /* the processes cannot be listed */
	bool vfork; /* a process waits for its vfork() child, and criu would wait for that one: the
		       one cannot be stopped before the other has gone on */
	bool lock;  /* a file is locked for writing: the copy would have to take the lock while the
		       original, frozen, still holds it */
	enum movable_waiting waiting; /* at one of its sockets */
	bool sent_file; /* criu would reopen it by name, and nobody could check the result */
	bool asks;      /* a process waits for the name service */
	bool tty;       /* /dev/tty is open and stands for the job's own terminal */
	char *walk;     /* a directory that is open for reading; the caller's */
	bool look;  /* it has just looked at one, perhaps to read it (only known of a frozen job) */
	bool doubt; /* whether it has cannot be known; never set together with another reason */
	uint64_t faults; /* how often its processes have waited for a page, unless @vfork */
};
/* True if it is a good one. */
bool guest_check_moment(struct guest *g, struct guest_moment *ret);
/* Why it is none for sure: not for a @doubt. */
void guest_moment_explain(const struct guest_moment *m, struct err *e);

/* tree_walks.c */
/* Is descriptor @name of the directory @fds (/proc/PID/fd) a directory that is being read? @info:
 * its fdinfo; @path (PATH_MAX bytes): set to where it is. */
bool walk_is_open(int fds, const char *name, const char *info, char *path);
/* Has a thread of this stopped process just looked at a directory? */
enum walk_begun { WALK_NOT_BEGUN, WALK_PERHAPS_BEGUN, WALK_BEGUN };
enum walk_begun walk_begun(pid_t pid);

/* socket_names.c: see ckpt/state/named_sockets.h */
void guest_sockets_init(struct guest *g);
/* A move is over, and the other copy may have a hand in the job's directories for a moment. */
void guest_sockets_later(struct guest *g);
/* A move begins, whose worker does it; but not before the process that did has ended. */
void guest_sockets_stop(struct guest *g);
bool guest_sockets_busy(const struct guest *g);

/* probes.c */
/* Starts the measurements that are due for a job that uses this much. */
void guest_probes_start(struct guest *g, const struct usage_numbers *n);
void guest_probes_stop(struct guest *g);

/* late_memory.c */
void guest_late_init(struct guest *g);
/* The job is restored, but has not run yet. 0 or negative. */
int guest_late_begin(struct guest *g);
/* Is memory missing? */
bool guest_late_waits(const struct guest *g);
/* The job has ended. */
void guest_late_end(struct guest *g);

/* carried_state.c */
int guest_state_pack(struct guest *g, uint8_t **ret, size_t *ret_len);
int guest_state_unpack(struct guest *g, const uint8_t *data, size_t len, struct err *e);

/* Starts, changes or stops (@events 0) a watcher. */
void guest_io(struct guest *g, ev_io *io, int fd, int events);
/* Stops the watcher before the descriptor goes away. */
void guest_close(struct guest *g, ev_io *io, int *fd);

#endif
