/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Serves the tether (doc/tether.md): a seccomp filter that holds those of the job's calls which may
 * concern its home. An inspector judges each (judge.h). The call then goes on; or it waits while
 * home fetches the job, and starts again there; or home delivers its signal.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_TETHER_H
#define MOSIX_JOB_GUEST_TETHER_TETHER_H

#include <linux/filter.h>

#include "common/err.h"
#include "job/guest/carried/carried.h"
#include "job/guest/daemon_connection.h"
#include "job/guest/streams.h"
#include "job/guest/tether/awaited_input.h"

struct tether;

struct tether *tether_new(struct job_copy *copy, struct daemon_connection *daemon,
			  struct streams *streams, struct carried *carried);
/* Call it when the container is built. Returns 0 or a negative errno. */
int tether_add_devices(const struct tether *t, struct err *e);
/* Call it after carried_serve() while the job runs. */
void tether_serve_sockets(struct tether *t);
/* Call it after streams_take_messages(). */
void tether_before_wait(struct tether *t);
/* Sets the copy's view. Returns its filter, which lasts as long as @t, or NULL if it needs none. */
const struct sock_fprog *tether_filter(struct tether *t);
/* Takes the listener of such a filter. @tether is a struct tether. */
void tether_listen(void *tether, int fd);
/* Notes that a process has no tether, or that one of its calls has gone on without a stat shim. */
void tether_note_own_numbers(struct tether *t, int error);
/* Fails if a listener could not be taken. The job must not run then: its held calls would fail. */
int tether_check(struct tether *t, struct err *e);

/* Asks once for a move home, for a wait that the filter does not see. */
void tether_pull(const struct tether *t, const char *why);
/* True once this copy has asked to be pulled. */
bool tether_needs_home(void);
/* True if the job has called flock() away from home. */
bool tether_has_locked(const struct tether *t);
/* Takes the reads that a sample has found; the filter misses those on a duplicate. */
void tether_note_awaited(struct tether *t, const struct awaited_input *a);
/* These carry what a move must know of shared input. A parked image may lack it. */
void tether_pack(const struct tether *t, struct packer *p);
void tether_unpack(struct tether *t, struct unpacker *u);
/* The job has the deputy's pipe in place of @stream, which may be LINK_CONTROL for none. */
void tether_note_lent(struct tether *t, unsigned int stream);

/* These handle MSG_PULL_DECLINED, LINK_KILLED or LINK_RESULT, and MSG_KILL_ANSWER. */
void tether_on_declined(struct tether *t, const Mosix__Pull *m);
void tether_on_result(struct tether *t, int64_t result);
void tether_on_kill_answer(struct tether *t, const Mosix__Kill *m);
/* Handles the MSG_NAME_REPLY to a DNS query or a kill(). */
void tether_on_name_reply(struct tether *t, const Mosix__NameLookup *m);

/*
 * Lets the threads in held calls freeze; the calls start again after the thaw. The freeze must have
 * been requested, or they would fail. @tether is a struct tether.
 */
void tether_restart_calls(void *tether);
/*
 * Returns true if the frozen job may leave. Otherwise it waits for the result of a signal, which it
 * would send again elsewhere; no further one is then sent for a moment.
 */
bool tether_lets_go(struct tether *t, struct err *why);
/* True while mosix-numbers may trace a thread, which criu could not stop. That ends by itself. */
bool tether_may_trace(const struct tether *t);
/* Goes on with all held calls in a successor (standby.h). Returns 0 or a negative errno. */
int tether_take_over(struct tether *t);

#endif
