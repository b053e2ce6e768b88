/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine's state, for engine.c and engine_command.c. */
#ifndef MOSIX_CKPT_ENGINE_ENGINE_PRIV_H
#define MOSIX_CKPT_ENGINE_ENGINE_PRIV_H

#include "ckpt/memory/late_list.h"
#include "ckpt/worker/worker.h"

struct engine {
	enum engine_role role;
	pid_t pid; /* of the worker; 0 once reaped */
	int pidfd;
	int criu;  /* pidfd, or -1 */
	int timer; /* runs while criu is alone */
	int ep;
	struct chan *chan;             /* NULL once the worker has closed it */
	Worker__Event *msg;            /* what the caller's event points into */
	Worker__Event *last;           /* the final event, kept until all have gone */
	bool over;                     /* the final event is delivered */
	struct engine_restore restore; /* destination: as it was asked for, and what it may leave */
	char *ghosts;
	size_t ghosts_len;
	struct late_list late;
};

/* Queues a command for the worker. @fd (or -1) is borrowed. */
int engine_command(struct engine *en, enum worker_frame type, const ProtobufCMessage *m, int fd);
/* Waits until the worker has ended. */
void engine_wait_worker(const struct engine *en, int timeout_ms);

#endif
