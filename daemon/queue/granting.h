/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drives this node's room (policy/queue/room.h): takes the homes' wishes, and sends grants. */
#ifndef MOSIX_DAEMON_QUEUE_GRANTING_H
#define MOSIX_DAEMON_QUEUE_GRANTING_H

#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct copy;
struct mosixd;
struct node;

int granting_new(struct mosixd *d);

/* For the subscriptions. */
int granting_on_request(struct mosixd *d, uint32_t from, const Mosix__RoomRequest *m);
int granting_take_room(struct mosixd *d, uint32_t home, Mosix__JobSpec *spec, uint64_t grant,
		       struct err *e);
void granting_count(struct mosixd *d, uint32_t *memory_mib);
void granting_on_copy_gone(struct copy *c);
void granting_on_link_down(const struct node *n);
void granting_mark_links(struct mosixd *d);
void granting_tick(struct mosixd *d);

#endif
