/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-guest owns one copy of a job. It obeys the daemon and decides nothing; it outlives the
 * daemon and tells the next one what it needs to know. The files that include this header
 * coordinate its modules, each of which has its own header and state.
 */
#ifndef MOSIX_JOB_GUEST_GUEST_H
#define MOSIX_JOB_GUEST_GUEST_H

#include <errno.h>
#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "ckpt/engine/engine.h"
#include "common/net/preamble.h"
#include "job/guest/daemon_connection.h"
#include "job/guest/event_loop.h"
#include "job/guest/explain.h"
#include "job/guest/inspector.h"
#include "job/guest/job_copy.h"
#include "job/guest/late_memory.h"
#include "job/guest/lease.h"
#include "job/guest/measure/stats.h"
#include "job/guest/network.h"
#include "job/guest/socket_names.h"
#include "job/guest/store_process.h"
#include "job/guest/streams.h"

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

struct guest {
	struct job_copy copy;
	char **restricted_trees, **read_only_trees; /* see struct container_trees */

	struct daemon_connection *daemon;
	struct explain *explain;
	struct late_memory *late;
	struct lease *lease;
	struct network *network;
	struct probes *probes;
	struct socket_names *socket_names;
	struct stats *stats;
	struct store_process *store;
	struct streams *streams;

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
	bool killed;           /* the job has got SIGKILL */
	bool main_ended;       /* @status is final */
	bool init_exited;      /* init is gone; only remaining output is relayed */
	Mosix__GuestExited exited;
	uint64_t signal_seq; /* number of the last signal accepted from home */

	struct call_waits waits; /* of the job's threads, at the last freeze */
	struct guest_save {
		uint64_t req;          /* 0 = none */
		uint64_t bytes;        /* size of the checkpoint file */
		int64_t downtime_usec; /* how long the job was frozen */
	} save;
	struct guest_move move;
	uint64_t last_move_id; /* the last finished move, in case its decision is repeated */
	bool last_move_committed;

	ev_prepare prepare;
};

/* messages.c */
extern const struct daemon_handlers guest_daemon_handlers;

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
/* These tell home the result of GuestStart. After a failure the process ends. */
void guest_send_started(struct guest *g);
void guest_start_failed(struct guest *g, int error, bool exec, const char *text);
int guest_build_container(struct guest *g, struct err *e);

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
void guest_save_stored(void *g, const Mosix__CheckpointResult *result);

/* move_destination.c */
void guest_destination_prepare(struct guest *g, Mosix__MovePrepare *m);        /* takes m->spec */
void guest_destination_bulk(struct guest *g, const Mosix__MoveRef *m, int fd); /* takes fd */
/* Starts the job from a checkpoint. */
void guest_destination_load(struct guest *g, const Mosix__CheckpointRequest *order);
void guest_destination_event(struct guest *g, struct engine_event *ev);
void guest_destination_decided(struct guest *g, bool commit);

/* carried_state.c */
int guest_state_pack(struct guest *g, uint8_t **ret, size_t *ret_len);
int guest_state_unpack(struct guest *g, const uint8_t *data, size_t len, struct err *e);

#endif
