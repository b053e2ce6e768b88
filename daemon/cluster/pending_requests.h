/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Requests that this node has passed on to another, until the answer is there. Each has an asker,
 * who gets exactly one last answer: that of the other node, or why there is none.
 */
#ifndef MOSIX_DAEMON_CLUSTER_PENDING_REQUESTS_H
#define MOSIX_DAEMON_CLUSTER_PENDING_REQUESTS_H

#include "daemon/cluster/requester.h"
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct node;
struct pending_request;

int pending_requests_new(struct mosixd *d);
void pending_requests_free(struct mosixd *d);

/* Notes that @who waits for an answer of @node; after @seconds (0 = never) he is told that none
 * came. NULL: there are too many already, and he has been told so. */
struct pending_request *pending_request_new(struct mosixd *d, const struct requester *who,
					    uint32_t node, double seconds);
/* Its number, unique on this node: the message and its answer carry it. */
uint64_t pending_request_number(const struct pending_request *p);
const struct requester *pending_request_asker(const struct pending_request *p);
/* Sends the message, once the link is up if the other node is alive. May free @p. */
void pending_request_send(struct pending_request *p, uint16_t type, const ProtobufCMessage *m);
/* The one that a message of @type has asked; NULL: none. */
struct pending_request *pending_request_find(struct mosixd *d, uint32_t node, uint64_t number,
					     uint16_t type);
void pending_request_free(struct pending_request *p);

/* Marks the nodes whose answers are awaited: links to them are needed. */
void pending_requests_mark_nodes(struct mosixd *d);
void pending_requests_node_up(struct node *n);
void pending_requests_node_down(struct node *n);
/* Forgets the requests of a client that has disconnected. */
void pending_requests_client_gone(struct mosixd *d, uint64_t client);

#endif
