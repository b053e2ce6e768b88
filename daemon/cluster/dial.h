/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Establishes the link to one node: connects, hands the socket to peer.c, and retries after 0.2 s
 * to 1 s if the link fails. links.h decides which nodes to dial.
 */
#ifndef MOSIX_DAEMON_CLUSTER_DIAL_H
#define MOSIX_DAEMON_CLUSTER_DIAL_H

struct dial;
struct node;
struct peer;

int dial_new(struct dial **ret, struct node *n);
/* Also drops the dialled link if it is not up yet. Accepts NULL and returns NULL. */
struct dial *dial_free(struct dial *dl);
/* Schedules a retry after the link @p has ended (@was_up) or failed to come up. @dl may be NULL. */
void dial_lost(struct dial *dl, struct peer *p, bool was_up);

#endif
