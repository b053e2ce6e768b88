/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's connection to mosixd. The daemon may restart at any time: the guest redials until it
 * answers, however long that takes.
 */
#ifndef MOSIX_JOB_GUEST_DAEMON_CONNECTION_H
#define MOSIX_JOB_GUEST_DAEMON_CONNECTION_H

#include <stdint.h>

#include "common/net/channel.h"
#include "job/guest/job_copy.h"

struct daemon_connection;

struct daemon_handlers {
	void (*on_frame)(void *arg, const struct chan_frame *f);
	void (*on_lost)(void *arg);
	/* A new daemon has answered. The handler sends GuestHello. */
	void (*on_back)(void *arg);
};

/* Takes @fd, the connection to the daemon that has started the guest. Returns 0 or -errno. */
int daemon_new(struct daemon_connection **ret, int fd, const struct job_copy *copy,
	       const struct daemon_handlers *handlers, void *arg);
/* Returns the channel, or NULL while there is no daemon. */
struct chan *daemon_chan(const struct daemon_connection *d);
/* Sends @m. Drops it if there is no daemon: GuestHello reports the state later. */
void daemon_send(struct daemon_connection *d, uint16_t type, const ProtobufCMessage *m);
/* Sends a request to mosix-names at home. It may be lost, so the caller repeats it. */
void daemon_ask_names(struct daemon_connection *d, Mosix__LookupKind kind, uint64_t serial,
		      const void *data, size_t len);
/* Has mosix-run print a line, and home log it. */
void daemon_tell_user(struct daemon_connection *d, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* The guest remembers its last such lines, because one is lost if a daemon or link is down. */
void daemon_keep_notice(struct daemon_connection *d, const char *text);
size_t daemon_kept_notices(struct daemon_connection *d, char ***ret_texts);
/* Sends queued messages now, not when the loop next waits. on_frame() must not call it. */
void daemon_flush(struct daemon_connection *d);
/* Sends @m as the last message, again to a restarted daemon, and quits once it is taken. */
void daemon_farewell(struct daemon_connection *d, uint16_t type, const ProtobufCMessage *m);
/* Takes no further message, and makes the process end. */
void daemon_quit(struct daemon_connection *d);
/* Call it before the loop waits. Returns false if the process is to end. */
bool daemon_before_wait(struct daemon_connection *d);

#endif
