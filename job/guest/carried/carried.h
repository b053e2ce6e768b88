/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The table of a copy's stand-ins (doc/carried.md). It serves them, takes the deputy's records, and
 * tells the deputy when the job has closed one. It is empty at home.
 */
#ifndef MOSIX_JOB_GUEST_CARRIED_CARRIED_H
#define MOSIX_JOB_GUEST_CARRIED_CARRIED_H

#include <sys/inotify.h>

#include "job/carried/socket_flow.h"
#include "job/guest/daemon_connection.h"
#include "job/guest/job_copy.h"

struct carried;

/* Other modules see this part of an entry. It lasts until the next carried_serve(). */
struct carried_entry {
	uint32_t id;
	int32_t home_fd; /* the deputy's number */
	enum carried_mode mode;
	bool awaits_peer;   /* the deputy has yet to send the credentials of the socket's peer */
	bool has_own_flags; /* the job has changed O_NONBLOCK of a shared connection */
	bool is_spare, is_regular; /* as in struct carried_file */
	struct stand_in stand_in;  /* only its inode, for CARRIED_KEPT */
	struct socket_flow flow;   /* of a connection */
	/* A listener's; socket_calls.h keeps all but the first. */
	struct accepts {
		bool has_knock;  /* a client waits at home */
		bool has_decoy;  /* in the stand-in's queue, so that it is readable */
		bool has_asked;  /* the deputy, for a call that does not wait */
		bool is_awaited; /* by a call that the tether holds */
		int surplus;  /* accept() calls that have gone on, minus the connections for them */
		pid_t caller; /* of all those, or -1 if there were several */
		uint64_t caller_ticks; /* its CPU time then */
	} accepts;
};

struct carried *carried_new(const struct job_copy *copy, struct daemon_connection *daemon,
			    struct lane *lane);
/*
 * Borrows @inotify. Pass each of its events to the second function. @take_events must do that at
 * once for all that wait, and call nothing else here.
 */
void carried_prepare(struct carried *c, int inotify, void (*take_events)(struct carried *c));
void carried_note_event(struct carried *c, const struct inotify_event *event);

uint32_t carried_new_id(struct carried *c);
/*
 * Adds an entry with the first seven fields of @model and a stand-in for @facts, and returns the
 * job's end or a negative errno. With a @listener it returns 0, and the job must accept its end
 * there.
 */
int carried_add(struct carried *c, const struct carried_entry *model,
		const struct socket_facts *facts, const struct carried_entry *listener);

size_t carried_count(const struct carried *c);
/* A walk begins with NULL. */
struct carried_entry *carried_next(const struct carried *c, const struct carried_entry *e);
/* These return NULL if there is no such entry. The last takes a name in /proc/PID/fd. */
struct carried_entry *carried_find(const struct carried *c, uint32_t id);
struct carried_entry *carried_find_inode(const struct carried *c, uint64_t inode, bool is_socket);
struct carried_entry *carried_find_socket(const struct carried *c, const char *name);

/* @facts are valid, or NULL if the result has none. */
typedef void carried_result_fn(void *arg, uint32_t id, int32_t value,
			       const struct socket_facts *facts);
/* Sends a record that gets a LANE_RESULT. */
void carried_ask(struct carried *c, struct lane_record request, carried_result_fn *done, void *arg);
void carried_send_payload(struct carried *c, const void *data, size_t len);
/* Call it for a result. The caller must clear what it returns. */
struct fifo carried_take_payload(struct carried *c);

/* Takes the deputy's records, and serves the stand-ins: with FLOW_AS_USUAL only those that need it.
 */
void carried_serve(struct carried *c, enum flow_pace pace);
/* Serves the connection whose turn has come (job/guest/turns.h). */
void carried_take_turn(struct carried *c, uint32_t id);
/* True if output to a connection has not reached the deputy yet. */
bool carried_has_output(const struct carried *c);
/* Puts what the running job has written or closed into the lane, as far as the windows allow. */
void carried_flush(struct carried *c);
/*
 * The second is true once the deputy has written what the job had written before the first. Output
 * to a full socket that only the job has does not count.
 */
uint64_t carried_fence(struct carried *c);
bool carried_has_passed(const struct carried *c, uint64_t fence);
/* True if a fence has passed, and was the last thing in the lane. */
bool carried_is_fenced(const struct carried *c);
/* Call it before the loop waits. */
void carried_watch(struct carried *c);

/* True if the job has more than TCP sockets on loopback, and so must stay able to come home. */
bool carried_may_need_home(const struct carried *c);
/* True while the job's output waits for room at home, so that it cannot get its sockets back. */
bool carried_is_blocked(const struct carried *c);
/* True once the deputy has all that the ended job has written. */
bool carried_is_finished(const struct carried *c);

/* Counts a call that the tether has held in vain, like a small part of an exchange. */
void carried_count_call(struct carried *c);
/* Counts a call that the deputy makes although the job could come home for it. */
void carried_count_forwarded(struct carried *c, uint64_t bytes);
/* The job should come home, for the static reason @why. */
void carried_want_home(struct carried *c, const char *why);
/* False while it is blocked. If that lasts, the user learns @why the job waits. */
bool carried_allows_pull(struct carried *c, const char *why);
/* Returns the reason of carried_want_home(), or NULL. */
const char *carried_find_wish(const struct carried *c);
/* True if the job cannot go on where it is without that. */
bool carried_needs_home(const struct carried *c);
/* It cannot come now. The wish stays if a socket's input has to wait for that. */
void carried_give_up(struct carried *c);

#endif
