/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a dead deputy from its caller's wait() until the job is dead too, or fenced (fences.h).
 * Likewise keeps a stop of the deputy from its caller until the job has stopped, and its changes to
 * files have arrived. For that, mosixd traces two threads of the deputy (tracer.h).
 *
 * A living deputy is held only while it is connected, and offers new threads with each connection.
 * The kernel ends all holds when mosixd dies, so no caller can be left waiting.
 */
#ifndef MOSIX_DAEMON_HOME_DEPUTY_HOLDS_H
#define MOSIX_DAEMON_HOME_DEPUTY_HOLDS_H

#include <stdint.h>

struct client;
struct job;

/* Holds the deputy @c in place of any earlier one, if it has offered a thread. */
void hold_take(struct job *j, const struct client *c);
/* Lets the caller see the stop @id (job_send_deputy_stop()). */
void hold_confirm_stop(const struct job *j, uint64_t id);
/*
 * Prepares the deputy for a checkpoint, in whose freeze its threads could not exit. Returns true
 * once they have. From then on, this hold covers only its death.
 */
bool hold_end_threads(const struct job *j);
void hold_release(struct job *j);
/* Lets the hold of a dead deputy outlast hold_release() and @j itself, until hold_end(). */
void hold_keep(const struct job *j);
void hold_end(uint64_t job);
/*
 * Returns true if the held deputy has died; its pidfd cannot tell. If it lives and @has_hung_up,
 * the hold ends.
 */
bool hold_check(struct job *j, bool has_hung_up);

#endif
