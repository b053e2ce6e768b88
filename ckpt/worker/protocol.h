/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The limits, commands and events that the engine (ckpt/engine/engine.h) and its worker share. The
 * messages are in ckpt/worker.proto. They are part of the protocol (common/protocol.h).
 */
#ifndef MOSIX_CKPT_WORKER_PROTOCOL_H
#define MOSIX_CKPT_WORKER_PROTOCOL_H

#include "ckpt/process/carried_file.h"

#define ENGINE_KEY_SIZE 32
#define ENGINE_INHERIT_MAX (36 + CARRIED_MAX)
#define ENGINE_MOUNTS_MAX 1024
#define ENGINE_HURRY_NICE (-10) /* worker and guest take it while a job waits for them */
/*
 * Key of the mount whose contents move with the job: its /dev/shm. Each guest has its own tmpfs for
 * it, which is empty before a restore.
 */
#define ENGINE_SHM_KEY "shm"

#define WORKER_QUEUE_MAX (8u << 20)
#define WORKER_FREEZE_MS 10000

enum worker_frame {
	WORKER_DUMP = 1, /* Dump */
	WORKER_DECIDE,   /* Decide */
	WORKER_RECV,     /* Recv */
	WORKER_INHERIT,  /* Inherit */
	WORKER_RESTORE,  /* Restore */
	WORKER_EVENT,    /* Event, from the worker */
	WORKER_COPY,     /* Dump, sent before WORKER_DUMP while the job still runs */
	WORKER_WATCH,    /* Watch */
	WORKER_PAUSED,   /* Paused */
	WORKER_CONTINUE, /* Continue */
};

/* An @ names a field of struct engine_event. */
enum engine_event_kind {
	/* The worker has started and criu is idle. */
	ENGINE_READY = 1,
	/* @bytes have been transferred so far; or, at the destination, @text is a warning. */
	ENGINE_PROGRESS,
	/*
	 * Source: the destination has all images. criu holds the job, and the cgroup is frozen. If
	 * the job is parked, @data is its pending_signals_digest(), for which the images suffice.
	 */
	ENGINE_DUMPED,
	/*
	 * Destination: @data is the guest's blob. Images are still arriving; call engine_restore()
	 * at once, so that the restore can begin when they are complete.
	 */
	ENGINE_STATE,
	/*
	 * Destination: the job is restored and frozen, and criu has exited. @pid is the job's init,
	 * which is a child of the caller once engine_free() has returned.
	 */
	ENGINE_RESTORED,
	/*
	 * Source: the decision has been carried out. After a commit, @data has a struct
	 * pending_signal for each signal that the job has got since ENGINE_DUMPED.
	 */
	ENGINE_FINISHED,
	/*
	 * The worker has failed and exited; @text says why. @refused is set if the job had not been
	 * disturbed yet. At the source the job is intact and frozen.
	 */
	ENGINE_FAILED,
	/*
	 * The worker has died, and criu is gone too; the caller acts according to its own state.
	 * Source: the cgroup may or may not be frozen; see engine_tidy(). Destination: the cgroup
	 * is empty.
	 */
	ENGINE_DIED,
	/* Source: connected and ready for the freeze. @text is a warning, or empty. */
	ENGINE_COPIED,
	/*
	 * Source: the caller must pause the job with write_watch_pause(). @pid is a process whose
	 * writes the worker wants to track, or 0.
	 */
	ENGINE_PAUSE,
	/* Source: the pause is over; the caller resumes the job with write_watch_resume(). */
	ENGINE_GO_ON,
	/*
	 * Only for a job with its own network; criu waits for engine_continue(). Source: criu is
	 * about to read the job's sockets. Destination: the caller must set up the new network
	 * namespace of process @pid.
	 */
	ENGINE_NETWORK,
};

#endif
