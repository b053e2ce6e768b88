/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A stand-in is what a job holds in place of a carried descriptor. For a socket it is one of the
 * same kind, with the same names and options, in a private net; the guest has the other end. So
 * the kernel gives nearly every call its usual meaning.
 *
 * The guest must see when the job closes a stand-in, so it keeps no descriptor of the job's end.
 */
#ifndef MOSIX_JOB_CARRIED_STAND_IN_H
#define MOSIX_JOB_CARRIED_STAND_IN_H

#include "job/link/socket_facts.h"

#define STAND_IN_BLANK "mosix-kept" /* the name of a memfd */
#define STAND_IN_BLANK_LINK "/memfd:" STAND_IN_BLANK " "

struct stand_in {
	struct private_net *net;
	struct ucred owner;
	struct socket_facts facts; /* of the real socket */
	int fd;         /* our end of a connection; or an epoll set with the job's listener */
	int polled;     /* the number under which that is in the set */
	int file;       /* a place of the path to which it is bound, or -1 */
	uint32_t inode; /* of the job's end; 0 until the job has accepted it */
};

#define STAND_IN_NONE ((struct stand_in){.fd = -1, .file = -1})

/* Returns the job's end, or a negative errno. Call stand_in_done() in either case. */
int stand_in_make(struct stand_in *s, const struct socket_facts *f, struct ucred owner);
/*
 * Puts a connection into the queue of @listener: the accepted socket @f, or any if that is NULL.
 * Returns 0 or a negative errno.
 */
int stand_in_dial(struct stand_in *s, const struct stand_in *listener,
		  const struct socket_facts *f);
/* Makes a bound one listen. @job_end is a copy of the job's descriptor. */
int stand_in_listen(struct stand_in *s, int job_end);
/* Ends a connection, so that the job in @cgroup gets ECONNRESET after its input. */
void stand_in_reset(struct stand_in *s, const char *cgroup);
void stand_in_done(struct stand_in *s);

enum stand_in_state { STAND_IN_UNACCEPTED, STAND_IN_HELD, STAND_IN_CLOSED };

/*
 * Looks at the job's end. *@ret_unread gets at least the bytes that the job has not read of a
 * connection. A TCP connection that is over counts as closed; criu can carry what is left of it.
 */
enum stand_in_state stand_in_look(struct stand_in *s, size_t *ret_unread);
/* True if a connection waits in the queue of this listener. */
bool stand_in_has_client(const struct stand_in *s);

/*
 * Returns the stand-in for a descriptor that the job must not use, or a negative errno. Reads and
 * writes fail on it, and an open through /proc waits for a lease.
 */
int stand_in_make_blank(void);

#endif
