/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deputy's connection to mosixd, and the path of the job link: either a direct socket to a
 * guest on this node, or frames on that connection. The job survives the daemon: the deputy
 * redials until a new daemon answers, and names its job in DeputyHello.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_CONNECTION_H
#define MOSIX_CLI_RUN_DEPUTY_CONNECTION_H

#include <poll.h>
#include <stdint.h>

#include "common/err.h"
#include "common/net/channel.h"
#include "job/link/endpoint.h"
#include "job/link/lane.h"
#include "proto/mosix.pb-c.h"

struct connection;

struct connection *connection_new(struct endpoint *ep, struct lane *lane);
void connection_free(struct connection *c);

/* Returns 0 until the job is started. */
uint64_t connection_job(const struct connection *c);
void connection_set_job(struct connection *c, uint64_t job);

/* Connects for a request. Returns 0, or an error of client_connect(). */
int connection_open(struct connection *c, struct err *e);
void connection_close(struct connection *c);
/* Returns NULL while there is no daemon. */
struct chan *connection_daemon(const struct connection *c);
/* Tries once to connect, and asks that daemon about the job. */
void connection_redial(struct connection *c);
/* Returns when to redial, as clock_ms(); 0 while there is a daemon. */
int64_t connection_redial_ms(const struct connection *c);

/*
 * In a fork of the deputy: drops the inherited sockets, and from now on redials as the job's heir.
 * Takes @predecessor, a descriptor to close once the daemon has answered.
 */
void connection_become_heir(struct connection *c, int predecessor);
bool connection_is_heir(const struct connection *c);
/* Call it for each JobStartResult. */
void connection_note_answer(struct connection *c);

/* Handles LinkUp. Returns false if the new path cannot be used. */
bool connection_path_up(struct connection *c, const Mosix__LinkUp *m);
/* Handles LinkDown. */
void connection_path_down(struct connection *c, uint32_t gen);
/* Returns true if the job has been unreachable for longer than a move takes. */
bool connection_is_lost(const struct connection *c);
/* Counts that time from now. */
void connection_restart_clock(struct connection *c);

void connection_want(const struct connection *c, struct pollfd *ret_daemon,
		     struct pollfd *ret_direct);
/* Reads and writes the daemon's socket. */
void connection_process(struct connection *c);
/* Returns the daemon's next frame after connection_process(), or false. */
bool connection_next(struct connection *c, struct chan_frame *ret);
/* Handles a frame of the type MSG_LINK from the daemon. */
void connection_receive_relayed(struct connection *c, const struct chan_frame *f);
/* These move frames between the endpoint and the path. They return true if there were any. */
bool connection_receive_direct(struct connection *c);
bool connection_fill_path(struct connection *c);

/* Sends a signal through the daemon instead of the job link. Returns false without a daemon. */
bool connection_signal(struct connection *c, int sig);
/* Likewise sends SIGTERM to all processes of the job. */
bool connection_terminate_all(struct connection *c);
/*
 * Gives the daemon our final wait(2) @status; without that, the job is no success there. Blocks for
 * a second at most, or for ten if it @insists until a daemon has read it.
 */
void connection_acknowledge_end(struct connection *c, int status, bool insists);

#endif
