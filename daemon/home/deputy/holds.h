/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a dead deputy from its caller's wait() until the job is dead too, or fenced (fences.h). For
 * that, mosixd traces one thread of the deputy (cli/run/deputy/hold_thread.h).
 *
 * A living deputy is held only while it is connected, and offers a new thread with each connection.
 * The kernel ends all holds when mosixd dies, so no caller can be left waiting.
 */
#ifndef MOSIX_DAEMON_HOME_DEPUTY_HOLDS_H
#define MOSIX_DAEMON_HOME_DEPUTY_HOLDS_H

#include <stdint.h>

struct client;
struct job;

/* Holds the deputy @c in place of any earlier one, if it has offered a thread. */
void hold_take(struct job *j, const struct client *c);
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
