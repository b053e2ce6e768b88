/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine's private state, shared by engine.c and engine_command.c. */
#ifndef MOSIX_CKPT_ENGINE_ENGINE_PRIV_H
#define MOSIX_CKPT_ENGINE_ENGINE_PRIV_H

#include "ckpt/engine/engine.h"
#include "ckpt/worker.pb-c.h"
#include "common/net/channel.h"

/* phases[] in engine.c says which of these may follow which. */
enum engine_phase {
	PHASE_STARTED,
	PHASE_COPYING,
	PHASE_DUMPING,
	PHASE_DUMPED,
	PHASE_COMMITTING,
	PHASE_ABORTING,
	PHASE_RECEIVING,
	PHASE_RESTORING,
	PHASE_ENDED, /* the caller has got the final event */
};

struct engine {
	enum engine_role role;
	enum engine_phase phase;
	pid_t pid; /* of the worker; 0 once reaped */
	int pidfd;
	int criu_pidfd;  /* pidfd, or -1 */
	int grace_timer; /* grace period of a criu that has lost its worker */
	int epoll_fd;
	struct chan *chan;             /* NULL once the worker has closed it */
	Worker__Event *current_event;  /* owns the data of the caller's current event */
	Worker__Event *final_event;    /* the final event, held until worker and criu exit */
	struct engine_restore restore; /* destination: the request, kept for cleaning up */
	char *ghosts;      /* paths to remove if the worker dies; see ckpt/criu/ghost_files.h */
	size_t ghosts_len; /* bytes */
	int loans;         /* see engine_take_loans() */
	engine_wait_fn *wait;
	void *wait_arg;
};

/* engine.c */

/* Changes the phase, unless the engine has ended. Asserts that the step is legal. */
void engine_enter(struct engine *en, enum engine_phase phase);
/* Queues a command for the worker. @fd (or -1) is borrowed. */
int engine_command(struct engine *en, enum worker_frame type, const ProtobufCMessage *m, int fd);

/* engine_command.c */

/* Fills in @n messages at @to, which borrow the strings of @m, and points @list at them. */
void engine_mounts_to_message(const struct engine_mount *m, size_t n, Worker__Mount *to,
			      Worker__Mount **list);

#endif
