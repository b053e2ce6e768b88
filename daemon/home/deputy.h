/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's side of the conversation with deputies (mosix-run) on control.sock. */
#ifndef MOSIX_DAEMON_HOME_DEPUTY_H
#define MOSIX_DAEMON_HOME_DEPUTY_H

#include "common/net/channel.h"
#include "proto/mosix.pb-c.h"

struct client;
struct job;
struct mosixd;

/* Handles a frame from a deputy. Returns 0, or a negative errno for a protocol error. */
int deputy_on_frame(struct client *c, struct chan_frame *f);
/* Makes @c the connection of the job's deputy, and closes any earlier one. */
void deputy_attach(struct job *j, struct client *c);
/* Notes that the connection has closed. The deputy itself may live on and reconnect. */
void deputy_detach(struct job *j, struct client *c);
void deputy_send_moved(struct job *j);
/* Has the deputy, if one is connected, print @text. A detached job keeps it (ended/notices.h). */
void deputy_send_notice(struct job *j, const char *text);
/* Passes on a notice from a node on which the job runs or has run. */
int deputy_on_notice(struct mosixd *d, uint32_t from, const Mosix__JobNotice *m);
/* These answer the JobStart with that @serial, which has led to no running job. @c may be NULL. */
void deputy_refuse(struct client *c, uint64_t serial, const char *text);
void deputy_send_waits(struct client *c, uint64_t job, uint64_t serial, bool has_turn);

#endif
