/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks the requests that mosixd has forwarded to another node until they are answered. Each
 * requester gets exactly one final answer: the other node's, or an error that says why none came.
 */
#ifndef MOSIX_DAEMON_CLUSTER_PENDING_REQUESTS_H
#define MOSIX_DAEMON_CLUSTER_PENDING_REQUESTS_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>

#include "daemon/cluster/requester.h"

struct node;
struct pending_request;

int pending_requests_new(struct mosixd *d);
void pending_requests_free(struct mosixd *d);

/*
 * Registers that @who waits for an answer from @node, with a timeout of @seconds (0 = none). If too
 * many requests are pending, sends @who an error and returns NULL.
 */
struct pending_request *pending_request_new(struct mosixd *d, const struct requester *who,
					    uint32_t node, double seconds);
/* Returns the request's number, unique on this node. The message and its answer carry it. */
uint64_t pending_request_number(const struct pending_request *p);
const struct requester *pending_request_requester(const struct pending_request *p);
/* Sends the message, after link_wait() if need be. Frees @p on failure. */
void pending_request_send(struct pending_request *p, uint16_t type, const ProtobufCMessage *m);
/* Returns the request @number that was sent to @node as a message of @type, or NULL. */
struct pending_request *pending_request_find(struct mosixd *d, uint32_t node, uint64_t number,
					     uint16_t type);
void pending_request_free(struct pending_request *p);

/* Calls links_mark() for each node that owes an answer. */
void pending_requests_mark_nodes(struct mosixd *d);
void pending_requests_node_down(struct node *n);
/* Forgets the requests of a client that has disconnected. */
void pending_requests_client_gone(struct mosixd *d, uint64_t client);

#endif
