/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The migration engine as the guest sees it: a worker process (mosix-ckpt) that takes commands and
 * answers with events. Only these calls block: engine_spawn(); engine_give_up(), briefly;
 * engine_free(), briefly, while criu shuts down; and engine_next(), while it kills the processes
 * that a dead worker has restored.
 *
 * engine.c starts and watches the worker, reads its events and cleans up after its death.
 * engine_command.c implements the calls that send it a command.
 *
 * The phases of a move, in order; ckpt/worker/protocol.h describes the events:
 *
 *	          source                                     destination
 *	prepare   engine_spawn() → READY                     engine_spawn() → READY
 *	pre-copy  write_watch_begin()
 *	          engine_copy() → PROGRESS … COPIED          engine_recv()
 *	freeze    the caller: the cgroup, then stdio
 *	hand-over engine_dump() → PROGRESS … DUMPED          → STATE, engine_restore()
 *	                                                     → RESTORED
 *	finish    engine_decide() → FINISHED                 the caller: thaws or kills the cgroup
 *
 * The engine asserts that the calls come in this order, and writes each change of phase to the
 * caller's log at level debug. An abort may come at any time before a commit.
 *
 * The worker never decides, and may be killed at any time (DIED). Whether a copy runs depends only
 * on whether its cgroup is frozen.
 */
#ifndef MOSIX_CKPT_ENGINE_ENGINE_H
#define MOSIX_CKPT_ENGINE_ENGINE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/files/stat_shim.h"
#include "ckpt/movable/job_mount.h"
#include "ckpt/process/interrupted_calls.h"
#include "ckpt/process/own_settings.h"
#include "ckpt/transfer/transfer.h"
#include "ckpt/worker/protocol.h"
#include "common/err.h"
#include "common/files/lent_file.h"
#include "common/rights/file_user.h"
#include "common/step_times.h"

struct Mosix__Scheduling;
struct own_terminals;
struct sock_fprog;

#define ENGINE_STATE_MAX XFER_STATE_MAX /* bytes of the guest's blob */
#define ENGINE_WAITS_MAX 65536          /* further threads lose the time that they have waited */

struct engine;

enum engine_role { ENGINE_SOURCE, ENGINE_DESTINATION };

struct engine_event {
	enum engine_event_kind kind;
	uint64_t bytes;
	uint64_t bytes_left; /* PROGRESS of a pre-copy: estimated bytes of this round */
	uint32_t round;      /* the pre-copy round, from 1; 0 for other progress */
	pid_t pid;
	bool refused;
	char text[ERR_MAX];
	enum cause cause;    /* of FAILED */
	const uint8_t *data; /* valid until the next engine call */
	size_t data_len;
	struct steps steps; /* the worker's steps since the previous event */
};

/* A descriptor of the job whose other end is outside it: a stdio pipe or the terminal's slave. */
struct engine_inherit {
	const char *key; /* criu's name at the source: "pipe:[INO]" or "tty[RDEV:DEV]" */
	int fd;          /* destination: its replacement (borrowed) */
	/* The job gets that very open file (common/files/lent_file.h). */
	bool is_lent_file;
};

struct engine_dump {
	pid_t init;
	const char *cgroup; /* v2 path of the copy, already frozen by the caller */
	const struct engine_mount *mounts;
	size_t mount_count;
	const char *const *external_ttys; /* "tty[RDEV:DEV]" keys */
	size_t external_tty_count;
	uint64_t first_start_usec; /* as in the job's spec */
	const char *address;       /* numeric address of the destination's daemon, for the worker */
	uint16_t port;
	const uint8_t *token;    /* PREAMBLE_TOKEN bytes */
	const uint8_t *key;      /* ENGINE_KEY_SIZE bytes */
	bool urgent;             /* engine_copy(): gets the CPU ahead of jobs */
	uint32_t bandwidth_mbit; /* engine_copy(): Mbit/s at most; 0 = no limit */
	uint32_t downtime_ms;    /* engine_copy(): ends when the rest takes this many ms */
	bool may_stash;          /* pages that processes share since a fork travel once */
	bool checkpoint;         /* the stream goes to the file that @address names */
	bool parks;   /* with @checkpoint: memory is short, and all of it is copied after the freeze
		       */
	int store_fd; /* socket to mosix-store, for engine_copy() (borrowed) */
	bool own_network;  /* the job has a network namespace, whose connections move */
	const void *state; /* the guest's blob, sent along with the images */
	size_t state_len;
	const struct call_waits *waits; /* measured before the freeze */
	struct own_settings settings;   /* engine_dump(): borrowed */
	struct file_user user;          /* engine_dump(): criu uses paths with these rights */
	const struct own_terminals *terminals; /* engine_dump(): or NULL */
	const struct carried_file *carried;    /* engine_dump() */
	size_t carried_count;
	const struct lent_file *lent; /* engine_dump() */
	size_t lent_count;

	/* For engine_dump(); see doc/files.md. */
	bool renumber_files; /* as in the job's spec */
	bool keeps_numbers;  /* the destination is expected to show the same ones */
	struct stat_view view;
	/* The caller has looked at the frozen job, and found none that the worker must note. */
	bool lacks_updated_files, lacks_locks;
};

/* The caller's descriptors of mosixd's mount namespace (ckpt/files/later_mounts.h). */
struct engine_home {
	int ns, mountinfo;
};

struct engine_restore {
	/* Everything must stay valid until engine_free(). */
	const char *root;   /* where the job's "/" is bound */
	const char *cgroup; /* v2 path of the new copy: existing, empty, thawed */
	const struct engine_mount *mounts;
	size_t mount_count;
	const struct engine_inherit *inherit;
	size_t inherit_count;
	uint64_t *home_sockets; /* this and the next two as in mosix.CheckpointRequest */
	size_t home_socket_count;
	bool original_runs;
	struct file_user user;  /* criu uses paths with these rights */
	uint64_t max_processes; /* as in struct namespace_owner */
	bool checkpoint;        /* the images come from a checkpoint */
	bool was_parked;        /* with @checkpoint: the job still has the same standard output */
	bool own_network;       /* see struct engine_dump */
	bool at_home;
	const struct Mosix__Scheduling *scheduling; /* as in the job's spec; may be NULL */
	struct engine_home home;                    /* for later mounts at home; or zeroed */
	uint32_t away_from;                         /* for those elsewhere: home's number; or 0 */
	/* The job gets this seccomp filter, or none if NULL. Init and @placeholder never do. */
	const struct sock_fprog *tether;
	uint32_t placeholder;
	struct stat_view view;       /* which that filter gives */
	bool needs_tether;           /* the restore fails if a process cannot get it */
	bool keeps_cpu_clocks;       /* see ckpt/time/cpu_clocks.h */
	bool keeps_output;           /* see ckpt/files/saved_output.h */
	bool renumber_files;         /* as in the job's spec */
	struct Worker__Graft *graft; /* NULL unless the job is just leaving its family */
	/* The engine passes each listener of that filter to this function, which then owns it. */
	void (*take_listener)(void *arg, int fd);
	void *arg;
};

/*
 * Starts the worker. At the destination, the restored processes are created in @cgroup. Otherwise
 * worker and criu run in @worker_cgroup, or in the caller's cgroup if that is NULL. Returns 0 or a
 * negative errno.
 *
 * The guest must be a child subreaper, and must reap the children that a killed worker leaves.
 */
int engine_spawn(struct engine **ret, enum engine_role role, const char *cgroup,
		 const char *worker_cgroup, struct err *e);
/* Waits until @fd is readable, for at most @ms. */
typedef void engine_wait_fn(void *arg, int fd, int ms);
/* Source: criu may need the caller's answers to finish, so engine_free() waits for it by @wait. */
void engine_wait_by(struct engine *en, engine_wait_fn *wait, void *arg);
/*
 * Kills the worker and criu if they still run. If that interrupts a restore with ghost files, also
 * kills the unfinished copy and removes those files. Returns NULL.
 */
struct engine *engine_free(struct engine *en);

/* Return the descriptor to poll, which never changes, and the events to poll for (POLLIN). */
int engine_fd(const struct engine *en);
short engine_events(const struct engine *en);
/* Returns 1 with an event in *ret, or 0 if there is none yet. Treat errors like ENGINE_DIED. */
int engine_next(struct engine *en, struct engine_event *ret);
/* Returns the CPU time that the worker has used, or 0 if it has ended. */
uint64_t engine_used_usec(const struct engine *en);

/*
 * Source, optional, while the job runs: connects to the destination and, if @memory, pre-copies the
 * job's memory. Uses the fields of @d that describe the job and the connection.
 */
int engine_copy(struct engine *en, const struct engine_dump *d, bool memory);
/*
 * Source, before engine_copy(): gives the worker @uffd to track which private or @shared pages
 * process @pid writes.
 */
int engine_watch(struct engine *en, pid_t pid, int uffd, bool shared);
/* Source: answers ENGINE_PAUSE. @ok says whether the job is paused. */
int engine_paused(struct engine *en, bool ok);
/* Answers ENGINE_NETWORK. */
int engine_continue(struct engine *en);

/* Source: dumps the job, whose cgroup must be frozen. engine_decide(true) then kills the job. */
int engine_dump(struct engine *en, const struct engine_dump *d);
int engine_decide(struct engine *en, bool commit);
/*
 * Source: cancels the move before engine_dump(). Waits briefly for @why to reach the destination.
 */
void engine_give_up(struct engine *en, const char *why);
/*
 * Source: removes the links that the dump made in the job's directories, and makes the job's named
 * sockets reachable again. Call it after ENGINE_DIED and before the thaw, and only once it is
 * certain that the job stays: a restore would need the links.
 */
void engine_tidy(pid_t init, const char *cgroup);
/*
 * Destination: starts receiving images. Takes over @bulk, an accepted connection whose preamble has
 * been read, and acts as the TLS server on it. If @key is NULL, @bulk is a socket to mosix-store.
 * If the restore fails, the worker kills all processes in the cgroup.
 *
 * With @key and @view, the root, mounts and user serve to fetch the job's programs in advance.
 */
int engine_recv(struct engine *en, int bulk, const uint8_t *key, const struct engine_restore *view);
int engine_restore(struct engine *en, const struct engine_restore *r);
/* After ENGINE_DUMPED or ENGINE_RESTORED: hands over the connection for MFS_LOCKS_KEEP, or -1. */
int engine_take_loans(struct engine *en);

#endif
