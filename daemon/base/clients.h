/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The processes that are connected to control.sock: deputies (mosix-run) and commands (mosixctl).
 * daemon/api/control_socket.c accepts them; the other parts find them here to send answers.
 */
#ifndef MOSIX_DAEMON_BASE_CLIENTS_H
#define MOSIX_DAEMON_BASE_CLIENTS_H

#include <ev.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/err.h"
#include "daemon/base/process.h"
#include "proto/mosix.pb-c.h"

#define DEPUTIES_MAX 8192u

struct conn;
struct job;
struct mosixd;
struct user_share;

struct client {
	struct mosixd *d;
	struct conn *conn;
	uint64_t serial;        /* never reused; identifies the client in late answers */
	struct process process; /* the process that connected */
	Mosix__Caller *caller;  /* instead of that, if it runs on another node */
	uid_t uid;
	gid_t gid;
	gid_t *groups;
	uint32_t group_count;
	struct user_share *share;
	uint64_t inside;         /* the job from inside which it has connected, or 0 */
	struct job *job;         /* for a deputy: the job that this connection serves */
	pid_t hold_thread;       /* that a deputy has offered, by its own number for it; or 0 */
	pid_t brake_thread;      /* likewise */
	const char *confinement; /* of a local one when it connected (confinement.h) */
	bool is_family_deputy;   /* it runs mosix-deputy */
	bool is_greeted;         /* its Hello has come, with the next two */
	bool has_our_protocol;
	char release[32];
	bool has_sent;                 /* a message other than Hello has come */
	unsigned int pending_requests; /* requests that await their final answer */
	struct ev_timer idle;          /* closes a client that waits for nothing */
	struct client *prev, *next;
};

struct clients {
	struct client *list;
	struct user_share *users;
	unsigned int count;
	uint64_t last_serial;
};

/* Returns NULL if the client has disconnected. */
struct client *clients_find(const struct mosixd *d, uint64_t serial);
int client_fd(const struct client *c);
/* Adds @bytes, which may be negative, to the memory that counts against the user's share. */
void clients_charge(struct mosixd *d, uid_t uid, ssize_t bytes);
/* Returns 0 if @c may stay connected as a deputy, or -EAGAIN with @e set. */
int client_check_stay(const struct client *c, struct err *e);

#endif
