/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job must be dead before the caller of its killed deputy goes on (deputy/holds.h). If the job's
 * node is silent, home fences the copy instead: every file server refuses its changes from then on
 * (common/mfs/lost_copies.h). The hold ends when each node that answers has confirmed that. The
 * other nodes get the fences at the start of their next link.
 *
 * A fence leaves the copy its locks and its own network connections.
 */
#ifndef MOSIX_DAEMON_HOME_FENCES_H
#define MOSIX_DAEMON_HOME_FENCES_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct job;
struct mosixd;
struct node;

/* Watches a killed job that will never run again, and its parts, until each is gone or fenced. */
void fences_watch(struct job *j);
/* Returns true while a child of @root is neither gone nor fenced. */
bool fences_delay_end(const struct job *root);
void fences_on_link_up(struct node *n);
int fences_on_list(struct mosixd *d, uint32_t from, const Mosix__Fences *m);
int fences_on_ack(struct mosixd *d, uint32_t from, const Mosix__Fences *m);

#endif
