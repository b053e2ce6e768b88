/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deputies of waiting jobs that are not detached. Such a deputy sends its request anew when it
 * is called, so the job gets the terminal and descriptors as they are then. It does the same after
 * a restart of the daemon.
 */
#ifndef MOSIX_DAEMON_QUEUE_DEPUTIES_H
#define MOSIX_DAEMON_QUEUE_DEPUTIES_H

#include "daemon/base/clients.h"
#include "daemon/queue/waiting.h"

typedef void deputy_died_fn(struct mosixd *d, struct waiting_job *w);

/* Watches the process that w->record names. Returns -ESRCH if it is gone, or another errno. */
int deputies_add(struct mosixd *d, struct waiting_job *w, deputy_died_fn *died);
void deputies_remove(const struct waiting_job *w);
/* Returns the job for which the process @pid waits, or NULL. */
struct waiting_job *deputies_find_job(pid_t pid);
/* A family has its own PIDs. If @c, the deputy of @w, is inside one, notes its @pid there. */
void deputies_note_family(const struct waiting_job *w, const struct client *c, uint32_t pid);
/* Like deputies_find_job(), for the process that @asker sees as @pid. */
struct waiting_job *deputies_find_job_for(const struct client *asker, pid_t pid);

/* Notes the connection of the deputy of @w, or with NULL that it does not answer. */
void deputies_attach(const struct waiting_job *w, struct client *c);
/* Returns NULL if @w is detached, or if its deputy is not connected. */
struct client *deputies_client(const struct waiting_job *w);

#endif
