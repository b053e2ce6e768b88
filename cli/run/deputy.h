/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deputy represents a job on its home node until the job has ended and all its output is
 * delivered. mosix-run, mosix-make, mosix-batch and mosix-deputy use it. It is one poll() loop,
 * without threads, over the modules in cli/run/deputy/. Each calls only those listed before it:
 *
 *	mimic        the name and the end of this process
 *	nodes        the nodes on which the job may run, and their names
 *	hold_thread  idle threads, by which mosixd hides our end or stop until that of the job
 *	connection   the socket to mosixd, the path of the job link, redialling
 *	parking      signals for a parked job
 *	home         mosixd's messages, and what they have said about the job
 *	inputs       the streams that the job reads
 *	outputs      the streams that it writes
 *	carrier      its sockets, and the descriptors that it has only inherited
 *	terminal     keys, raw mode, foreground and background
 *	job_control  stops and continuations
 *	signals      all other signals
 *	child_job    what a child job needs beyond that
 *	descriptors  chooses the job's descriptors
 *	start        the request, and the wait in the queue
 *
 * A module's _new() borrows its arguments, and returns NULL if memory is short.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_H
#define MOSIX_CLI_RUN_DEPUTY_H

#include <stdint.h>

#include "cli/run/command/options.h"
#include "cli/run/deputy/mimic.h"
#include "cli/run/user/voice.h"
#include "common/err.h"

struct deputy;

/* The deputy notes here how far the job has come. */
struct deputy_result {
	uint64_t job;         /* 0 until the job is started */
	uint64_t waiting_job; /* its number in the queue; 0: it has not waited */

	/* After a failed start. */
	bool was_refused; /* mosixd has answered */
	bool never_ran;   /* it is certain that the program has not begun */
	int start_signal; /* has ended the waiting job; 0 = none */
	int tied_fd;      /* a descriptor that cannot travel; 0 = none */

	/* After deputy_run(). */
	bool is_lost, was_pulled;
	const char *text; /* why it is lost, or NULL; valid until deputy_free() */
	int own_error;    /* negative errno: the deputy itself has failed */
	int output_error; /* negative errno: output could not be written */
	uint64_t cpu_usec;
	uint64_t stream_bytes; /* input and output that the deputy has copied */
};

/* Borrows @opts. Returns NULL if memory is short. */
struct deputy *deputy_new(const struct run_opts *opts);
/* Restores the terminal. Call it before deputy_end(). */
void deputy_free(struct deputy *d);

/*
 * Requests the job and waits until it runs. Returns 0, or a positive exit status with a message in
 * @e.
 */
int deputy_start(struct deputy *d, struct err *e);
/* Does the same for the job that a split has made of this process. */
int deputy_adopt(struct deputy *d, struct err *e);
/* Relays the job's streams and signals until it ends. */
struct deputy_end deputy_run(struct deputy *d);
struct deputy_result deputy_result(const struct deputy *d);
const struct voice *deputy_voice(const struct deputy *d);

#endif
