/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-guest owns one copy of a job. It obeys the daemon and decides nothing; it outlives the
 * daemon and tells the next one what it needs to know. This header is private to job/guest/.
 *
 *	main.c              process setup, event loop, exit
 *	daemon_connection.c the connection to the daemon and its messages
 *	lifecycle.c         start, signals, stops and end of the job
 *	children.c          reaps dead children and tracees
 *	inspector.c         child processes that look at the job
 *	measure/stats.c     reports the job's resource usage
 *	measure/probes.c    measures how fast the job writes its memory and opens files
 *	streams.c           stdio <-> endpoint <-> path
 *	move.c              the arbiter's decision and the engine's events
 *	move_source.c       a move away from this node
 *	move_destination.c  a move to this node
 *	obstacles.c         finds out what keeps the job from moving
 *	explain.c           answers mosixctl explain
 *	tree_walks.c        detects walks through directory trees
 *	socket_names.c      restores the names of unix sockets after a move
 *	late_memory.c       supplies pages that arrive after the job has resumed
 *	carried_state.c     state that travels besides the images
 *	network.c           the job's own network, and its sockets in a move
 *	relay_connection.c  the connection to mosix-relay
 *	measure/serving.c   reports whether a replica listens and has clients
 *	checkpoint.c        takes a checkpoint
 *	store_process.c     runs mosix-store, which writes and reads checkpoints
 *	lease.c             keeps a job from running beside its recovered copy
 */
#ifndef MOSIX_JOB_GUEST_GUEST_H
#define MOSIX_JOB_GUEST_GUEST_H

#include <errno.h>
#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "ckpt/engine/engine.h"
#include "ckpt/memory/write_rate.h"
#include "ckpt/sockets/live_sockets.h"
#include "common/net/channel.h"
#include "common/net/preamble.h"
#include "job/container/container.h"
#include "job/container/stdio_ends.h"
#include "job/container/usage.h"
#include "job/guest/inspector.h"
#include "job/guest/keeper.h"
#include "job/link/endpoint.h"
#include "proto/mosix.pb-c.h"

/* A channel in the event loop. */
struct guest_chan {
	struct chan *c;
	ev_io io;
};

/* The move that this copy takes part in. @id is 0 for none, and for a checkpoint or a restore. */
struct guest_move {
	uint64_t id;
	uint32_t gen; /* the generation that the move creates */
	struct engine *engine;
	ev_io engine_io;
	struct inspector inspector; /* source: searches for obstacles */
	ev_timer retry;             /* source: waits for a better moment to move */
	ev_tstamp checked_at;       /* source: time of the last check that the job can move */
	ev_tstamp give_up_at;       /* source: when waiting for a better moment fails the move */
	int64_t frozen_usec;        /* source: when the job was frozen for its dump */
	unsigned int doubts;        /* source: checks in a row that ended in doubt */
	uint64_t faults;            /* source: page faults at the last check */
	ev_tstamp reported_at;      /* time of the last progress report */
	bool decided, commit;
	bool engine_died;             /* source: worker and criu died without a report */
	bool takes_pages;             /* source: from the destination; see MovePrepareResult */
	uint32_t stream_version;      /* source: the destination's ENGINE_STREAM_VERSION */
	bool dump_requested;          /* source: the worker was told to dump */
	bool urgent;                  /* source: see MoveBegin */
	uint32_t bandwidth, downtime; /* source: Mbit/s and ms; [moves] in mosixd.conf(5) */
	bool paused;                  /* source: the job is paused for the worker */
	uint8_t token[PREAMBLE_TOKEN];
	uint8_t key[ENGINE_KEY_SIZE];
	char address[64]; /* source: of the destination's daemon */
	uint16_t port;
	uint32_t destination;                              /* source: its node */
	struct engine_inherit inherit[ENGINE_INHERIT_MAX]; /* destination */
	size_t inherit_count;
	uint8_t *state; /* destination: the carried state; inherit keys point into it */
	struct steps steps;
};

/* The job's own network. @spec is NULL if the job shares the node's. */
struct guest_network {
	const Mosix__JobNetwork *spec;
	int ns, device; /* the namespace and its TUN device; -1 until the job exists */

	Mosix__CopyState state; /* as the relay is to see it */
	uint32_t other;         /* see RelayAttach */
	struct flow *closing;   /* the connections that the job had closed when last frozen */
	size_t closing_count;
	struct guest_chan relay;
	struct ev_timer redial;
	uint64_t serial; /* of the last RelayAttach */

	struct socket_table table; /* from guest_network_hold() to guest_network_take() */
	struct live_sockets sockets;
	struct ev_timer settled; /* expires when the job has run for a moment after a move */

	struct ev_timer serving_timer;
	Mosix__GuestServing serving; /* the last report */
	ev_tstamp served_at;
};

struct guest {
	struct ev_loop *loop;
	struct call_waits waits; /* of the job's threads, at the last freeze */
	uint64_t job;
	uint32_t gen;
	char *cgroup;
	char *tree; /* "/" at home, else where the home node's tree is mounted */
	char **restricted_trees, **read_only_trees; /* see struct container_trees */

	Mosix__GuestState state;
	Mosix__JobSpec *spec;
	bool has_container; /* the container exists */
	struct container container;
	struct stdio stdio;
	struct endpoint *ep;

	pid_t init;  /* 0 = none */
	int init_fd; /* pidfd */
	ev_io init_io;
	int error_fd; /* brings init's error while the program starts */
	ev_io error_io;
	int watch_fd;  /* inotify on the state file */
	int mounts_fd; /* the mount namespace of the job */
	ev_io watch_io;
	struct init_spec init_spec;
	uint32_t state_serial; /* serial of the last change that init reported */
	uint32_t status;       /* wait status of that change */
	bool stopped;
	bool killed;      /* the job has got SIGKILL */
	bool main_ended;  /* @status is final */
	bool init_exited; /* init is gone; only remaining output is relayed */
	uint64_t max_rss; /* bytes */
	Mosix__GuestExited exited;
	ev_timer stats;
	double stats_interval;        /* seconds */
	uint64_t net_bytes, net_rate; /* as the daemon counts them */
	struct usage_reported {
		uint64_t rss, net_rate;
		uint32_t demand, processes;
		bool stopped;
	} reported;

	struct guest_chan daemon;
	ev_timer redial;
	struct guest_chan direct; /* the job link's path, unless it leads through the daemon */
	bool path_up;             /* the job link has a path (LinkUp) */
	bool write_waits[LINK_STREAMS]; /* the job's pipe or terminal takes no more input now */
	bool frozen;                    /* no I/O or signal passes to or from the job */
	uint64_t signal_seq;            /* number of the last signal accepted from home */
	ev_io pipe_io[3], tty_io;

	struct guest_sockets {
		ev_timer timer; /* runs until their names may be restored */
		ev_io io;       /* watches the child that restores them */
		pid_t pid;      /* of that child; 0 = none */
		int pidfd;
	} sockets;
	struct write_rate write_rate; /* as last measured; zeros before that */
	uint32_t open_rate; /* files per second, as last measured; see job/guest/measure/open_rate.h
			     */
	struct guest_late {
		struct late_pages *pages; /* pages that the job still lacks; NULL: none */
		ev_io io;
		ev_idle idle;
		struct keeper keeper; /* also holds their userfaultfds */
	} late;
	struct guest_store {
		pid_t pid; /* 0 = none */
		int pidfd, request_fd;
		int stream; /* socket to mosix-store, until the worker takes it */
		ev_io io;
	} store;
	struct guest_save {
		uint64_t req;          /* 0 = none */
		bool uses_engine;      /* the engine is still saving the job */
		uint64_t bytes;        /* size of the checkpoint file */
		int64_t downtime_usec; /* how long the job was frozen */
	} save;
	struct guest_lease {
		ev_timer timer;
		int64_t until_ms; /* end of the lease, by lease_clock_ms() */
		bool expired;     /* the job must stay frozen */
		struct keeper keeper;
		int64_t deadline_ms; /* the keeper's deadline */
	} lease;
	uint64_t input_skip; /* bytes of standard input that the job got before its checkpoint */
	struct guest_network network;
	struct guest_move move;
	uint64_t last_move_id; /* the last finished move, in case its decision is repeated */
	bool last_move_committed;

	/* The last message before the process ends. It is sent again to a restarted daemon. */
	uint16_t farewell_type;
	uint8_t *farewell_body;
	size_t farewell_len;
	bool farewell_sent, quit;

	ev_prepare prepare;
};

/* daemon_connection.c */
int guest_daemon_init(struct guest *g);
/*
 * Sends @m to the daemon. Drops it if there is no connection: GuestHello reports the state later.
 */
void guest_send(struct guest *g, uint16_t type, const ProtobufCMessage *m);
/*
 * Sends queued messages now, not when the loop next waits. Must not be called while a message is
 * being dispatched.
 */
void guest_daemon_flush(struct guest *g);
/* Sends @m as the last message; the process ends when the daemon has taken it. */
void guest_farewell(struct guest *g, uint16_t type, const ProtobufCMessage *m);
void guest_daemon_before_wait(struct guest *g);

/* lifecycle.c */
void guest_job_init(struct guest *g);
void guest_start(struct guest *g, Mosix__GuestStart *m); /* takes m->spec */
/* Watches init and its state file, after a start or a restore. Returns 0 or -errno. */
int guest_job_watch(struct guest *g, struct err *e);
/* Reads the state file now and handles any change. */
void guest_job_read_state(struct guest *g);
/* Has init deliver @sig. Returns false if the job cannot accept a signal now. */
bool guest_signal(struct guest *g, int sig, bool group);
/* Puts the job's main process in the foreground or background of its terminal. */
void guest_set_foreground(struct guest *g, bool foreground);
void guest_signal_from_home(struct guest *g, const Mosix__GuestSignal *m);
void guest_job_before_wait(struct guest *g);
/*
 * Kills all processes of the copy and removes its cgroup. Leaves those that do not die in time to
 * mosixd. Returns false if some may run again.
 */
bool guest_kill_all(struct guest *g);
#define GUEST_TREE_MAX 64
/* Returns the path of the home node's "/", which may be @buf. */
const char *guest_find_tree(const struct guest *g, char buf[GUEST_TREE_MAX]);
/* These tell home the result of GuestStart. After a failure the process ends. */
void guest_send_started(struct guest *g);
void guest_start_failed(struct guest *g, int error, bool exec, const char *text);
int guest_build_container(struct guest *g, struct err *e);

/* measure/stats.c */
void guest_stats_init(struct guest *g);
void guest_stats_start(struct guest *g);
void guest_stats_stop(struct guest *g);
/* Schedules a report at once. */
void guest_stats_soon(struct guest *g);
/* Returns to frequent reports, because the daemon says that the job seems busy. */
void guest_stats_wake(struct guest *g);
/* Makes the next samples search for a stop that hangs in vfork(), even if the job is busy. */
void guest_stats_suspect_stop(struct guest *g);
void guest_stats_net(struct guest *g, const Mosix__GuestNet *m);

/* streams.c */
void guest_streams_init(struct guest *g);
void guest_streams_before_wait(struct guest *g);
void guest_streams_stop(struct guest *g);
/* Queues as much terminal output as fits, so that it precedes the next report on the job. */
void guest_streams_take_tty(struct guest *g);
void guest_streams_end(struct guest *g); /* init is gone: closes the job's input */
bool guest_streams_is_finished(const struct guest *g);
void guest_link_up(struct guest *g, const Mosix__LinkUp *m, int fd);
void guest_link_down(struct guest *g);
void guest_link_frame(struct guest *g, const struct chan_frame *f);

/* move.c */
void guest_move_init(struct guest *g);
void guest_move_decision(struct guest *g, const Mosix__MoveDecision *m);
/*
 * Returns true if the result @r of an engine call must be handled now. If the worker is gone, a
 * later event brings the reason.
 */
static inline bool guest_engine_call_failed(int r)
{
	return r < 0 && r != -EPIPE && r != -ECONNRESET;
}
/* Starts the engine for the current move. Returns -errno with a message in @e on failure. */
int guest_move_spawn(struct guest *g, enum engine_role role, struct err *e);
void guest_move_send_ref(struct guest *g, uint16_t type);
/* Sends MoveFinished as the last message of this process. */
void guest_move_farewell(struct guest *g);
/* Reports the phase, for the user and as a sign of progress for the arbiter. */
void guest_move_report_phase(struct guest *g, const char *phase, uint64_t bytes);
/* Reports the phase "frozen", and when the freeze began: home counts the downtime from then. */
void guest_move_report_frozen(struct guest *g);
/* Reports progress too, but at a limited rate. */
void guest_move_progress(struct guest *g, const Mosix__MoveProgress *m);
/* Logs the warning and passes it to the user who waits for the move. */
void guest_move_warn(struct guest *g, const char *text);
void guest_move_fill_failure(const struct guest *g, Mosix__MoveFailed *m, bool refused, char *text);
/* Frees the engine and the move's descriptors and memory. */
void guest_move_release(struct guest *g);
void guest_move_end(struct guest *g, bool commit);

/* move_source.c */
void guest_source_begin(struct guest *g, const Mosix__MoveBegin *m);
void guest_source_event(struct guest *g, struct engine_event *ev);
void guest_source_decided(struct guest *g, bool commit);
void guest_source_retry(struct guest *g);
/* Sends the job to mosix-store. Ends with guest_save_resumed() or guest_save_failed(). */
void guest_source_save(struct guest *g, const char *name);
/* Aborts a checkpoint, or a move before its vote, if one is under way. */
void guest_source_give_up(struct guest *g, const char *why);
/* Lets a job that is to get SIGKILL run again, unless the source has voted and must wait. */
void guest_source_job_killed(struct guest *g);
/* Fails a move or checkpoint whose job has ended before it was saved. */
void guest_source_job_ended(struct guest *g);

/* checkpoint.c */
void guest_save_order(struct guest *g, const Mosix__CheckpointRequest *m);
void guest_save_cancel(struct guest *g, const char *why);
void guest_save_progress(struct guest *g, uint64_t bytes);
void guest_save_resumed(struct guest *g);
void guest_save_failed(struct guest *g, const char *text);
/* Handles the end of mosix-store. @result is NULL if it was killed. */
void guest_save_stored(struct guest *g, const Mosix__CheckpointResult *result);

/* store_process.c */
void guest_store_init(struct guest *g);
int guest_store_start(struct guest *g, const char *verb, const Mosix__CheckpointRequest *order,
		      struct err *e);
void guest_store_cancel(struct guest *g);

/* lease.c */
/*
 * Starts renewing the lease, if the job needs one. For a frozen job this sets lease.expired, and
 * the first grant thaws it.
 */
void guest_lease_start(struct guest *g);
void guest_lease_granted(struct guest *g, const Mosix__Lease *m);

/* move_destination.c */
void guest_destination_prepare(struct guest *g, Mosix__MovePrepare *m);        /* takes m->spec */
void guest_destination_bulk(struct guest *g, const Mosix__MoveRef *m, int fd); /* takes fd */
/* Starts the job from a checkpoint. */
void guest_destination_load(struct guest *g, const Mosix__CheckpointRequest *order);
void guest_destination_event(struct guest *g, struct engine_event *ev);
void guest_destination_decided(struct guest *g, bool commit);

/* explain.c */
void guest_explain_request(struct guest *g, const Mosix__GuestCheckRequest *m);
/* A move must wait while this is true: its checks would find the inspector at the job's files. */
bool guest_explain_is_busy(void);
/* Tells those who wait for an answer that the job is gone. */
void guest_explain_stop(struct guest *g);

/* tree_walks.c */
/*
 * Returns true if descriptor @name in @fds (/proc/PID/fd) is a directory that is being read, and
 * stores its path in @path (PATH_MAX bytes). @info is the descriptor's fdinfo.
 */
bool walk_is_open(int fds, const char *name, const char *info, char *path);
/* walk_begun() tells whether a thread of the stopped process has just stat()ed a directory. */
enum walk_begun { WALK_NOT_BEGUN, WALK_PERHAPS_BEGUN, WALK_BEGUN };
enum walk_begun walk_begun(pid_t pid);

/* socket_names.c: see ckpt/state/named_sockets.h */
void guest_sockets_init(struct guest *g);
/*
 * Schedules the restoring of socket names after a move. It must wait, because the other copy may
 * still change the job's directories for a moment.
 */
void guest_sockets_schedule(struct guest *g);
/* Removes the second names of the source's sockets. Call it after the commit, before the thaw. */
void guest_sockets_arrive(struct guest *g);
/*
 * Cancels that when a new move begins, whose worker takes over. The move must wait while
 * guest_sockets_is_busy() is true.
 */
void guest_sockets_stop(struct guest *g);
bool guest_sockets_is_busy(const struct guest *g);

/* measure/probes.c */
/* Starts the measurements that are due for a job with the usage @n. */
void guest_probes_start(struct guest *g, const struct usage_numbers *n, bool has_stopped_vfork);
void guest_probes_stop_measuring(void);
/* A move must wait while this is true. */
bool guest_probes_is_tracing(void);

/* late_memory.c */
void guest_late_init(struct guest *g);
/*
 * Starts to supply late pages. Call it after the restore, before the job runs. Returns 0 or -errno.
 */
int guest_late_begin(struct guest *g);
/* Returns true while the job still lacks pages. */
bool guest_late_is_pending(const struct guest *g);
/* Stops supplying pages and ends their keeper. */
void guest_late_end(struct guest *g);

/* network.c: all of these do nothing for a job that shares the node's network */
void guest_network_init(struct guest *g);
/* Starts to use g->spec. @source is the node from which the copy arrives, or 0. */
void guest_network_begin(struct guest *g, uint32_t source);
/* Sets up the namespace of a new job; fits struct container_start. */
int guest_network_start(void *g, pid_t pid, struct err *e);
/*
 * Source: has the relay hold the input of the frozen job. Returns -EAGAIN if a closed connection
 * inside the job has not delivered its data yet.
 */
int guest_network_hold(struct guest *g, struct err *e);
/* Source: takes what criu cannot save, for guest_state_pack(). */
int guest_network_take(struct guest *g, struct err *e);
/* Handle ENGINE_NETWORK at the source and at the destination. */
int guest_network_mute(struct guest *g, struct err *e);
int guest_network_arrive(struct guest *g, pid_t pid, struct err *e);
/* Destination: completes the sockets of the restored job. */
int guest_network_restore(struct guest *g, struct err *e);
/* Lets packets flow again, or for the first time. Call it just before the job is thawed. */
void guest_network_run(struct guest *g);
/* Source: hands the held packets to the destination. Call it before the copy is killed. */
void guest_network_leave(struct guest *g);
/* Lets the connections of a job whose processes are gone finish without the guest. */
void guest_network_end(struct guest *g);
/* Lists the job's sockets of @protocol. */
int guest_network_sockets(const struct guest *g, int protocol, struct socket_table *ret);

/* relay_connection.c */
void guest_attach_init(struct guest *g);
/* Sends the relay the copy's new state. */
void guest_attach(struct guest *g, Mosix__CopyState state);
/* Does the same and waits until that state holds. Returns -ETIMEDOUT if the relay hangs. */
int guest_attach_and_wait(struct guest *g, Mosix__CopyState state);

/* measure/serving.c */
void guest_serving_start(struct guest *g);

/* carried_state.c */
int guest_state_pack(struct guest *g, uint8_t **ret, size_t *ret_len);
int guest_state_unpack(struct guest *g, const uint8_t *data, size_t len, struct err *e);

/* main.c */

/* Starts, changes or stops (@events 0) a watcher. */
void guest_io(struct guest *g, ev_io *io, int fd, int events);
/* Like guest_io(), but takes POLLIN and POLLOUT. */
void guest_poll(struct guest *g, ev_io *io, int fd, short events);
/* Stops the watcher, then closes its descriptor. */
void guest_close(struct guest *g, ev_io *io, int *fd);

#endif
