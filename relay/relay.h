/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-relay carries the packets of jobs that have their own network. Each node runs one. It joins
 * the TUN devices of the copies on this node, the gateway device through which this node reaches
 * its own jobs, and TLS links to the other relays. doc/networks.md describes the whole.
 *
 * If the relay is killed, the daemon and the guests tell the next one all again, and TCP repeats
 * the packets that were lost. Only the closing connections of copies that have left end with it.
 *
 * 	main.c           process setup and exit
 * 	confine.c        gives up the privileges of root
 * 	privileged.c     a child process for what needs them
 * 	wire.c           channels in the event loop
 * 	busy_wait.c      stays awake between packets that follow each other closely
 * 	local.c          the connections of the daemon and the guests
 * 	links.c          the connections to other relays
 * 	backlog.c        divides a link's queue among the users
 * 	forward.c        chooses the next hop of each packet
 * 	half_closed.c    keeps half-closed connections in home's connection tracking
 * 	routes.c         where jobs run
 * 	copies.c         the devices of copies, and their part in a move
 * 	usage.c          counts traffic for the daemon
 * 	name_service.c   passes name lookups on to this node's own resolver
 */
#ifndef MOSIX_RELAY_RELAY_H
#define MOSIX_RELAY_RELAY_H

#include <ev.h>
#include <uthash.h>

#include "common/net/channel.h"
#include "common/net/job_address.h"
#include "proto/mosix.pb-c.h"
#include "relay/closing_flows.h"
#include "relay/frame.h"

#define READ_BATCH 16 /* packets that one device may send before the others get their turn */

struct relay;

/* A channel in the event loop. */
struct wire {
	struct relay *relay;
	struct chan *chan;
	struct ev_io io;
	/* Handles a frame. A negative errno closes the wire. */
	int (*frame)(struct wire *w, const struct chan_frame *f);
	/* Called when the channel has ended. Must call wire_close(). */
	void (*closed)(struct wire *w, int error);
	bool has_output; /* it is in the relay's list of wires to write */
	struct wire *prev, *next;
};

struct held_packet;

struct packet_queue {
	struct held_packet *list;
	size_t bytes;
};

#define USE_NODES 4

/* The traffic of a copy with one node. */
struct node_use {
	uint32_t node;
	uint64_t bytes, packets;
	bool attracts;
};

/* The network device of one copy of a job. */
struct copy {
	struct relay *relay;
	uint64_t job;
	uint32_t gen, address;
	struct pool pool;
	Mosix__CopyState state;
	bool has_guest;
	struct ev_io device; /* its fd is -1 until the guest has sent it */
	struct ev_timer timer;

	/* Its input waits here during a move. The packets from the source are the older ones. */
	struct packet_queue from_source, held;
	bool awaits_source;   /* FRAME_HANDOVER is still to come */
	uint32_t destination; /* set for a moment after it has moved away */
	bool moved;           /* the destination has taken over the flows of earlier copies */
	struct closing_flow *closing;

	struct node_use use[USE_NODES];
	bool has_distant_partner;   /* in this second it has talked to a job on another node */
	unsigned int seconds_apart; /* in a row, in which that was so */

	struct copy *older; /* the next one with the same home and address */
	struct copy *prev, *next;
};

/* Where a job runs: exact at its home, a hint elsewhere. */
struct route {
	uint64_t key;
	uint32_t node;      /* 0: not known */
	uint32_t uid;       /* of its user; known at its home and where it has a copy */
	struct copy *local; /* the copies on this node, the newest first */
	bool replica, ended;
	double used;
	uint32_t hinted_node; /* the last node that got a hint, and when */
	double hinted;
	UT_hash_handle hh;
};

struct busy_wait {
	struct ev_idle idle;
	double last_packet, rests_since, rest;
};

struct relay {
	struct ev_loop *loop;
	uint32_t self; /* 0 until the daemon has sent the configuration */
	uint8_t key[STREAM_KEY_SIZE];
	struct wire *daemon; /* or NULL */
	struct ev_io listener;
	struct wire *unwritten;
	struct ev_prepare before_wait;
	struct busy_wait busy_wait;

	struct peer *peers;
	struct link *links;
	struct route *routes;
	struct ev_timer routes_timer;
	struct copy *copies;

	struct pool pool;     /* of this node's own jobs */
	struct ev_io gateway; /* their gateway device; its fd is -1 while there is none */
	struct name_service *names;
	struct half_closed *half_closed;
	struct ev_timer reminder_timer;

	Mosix__RelayUsage usage; /* counts since the last report */
	struct ev_timer usage_timer;
};

/* main.c */
/* Ends the process if it has neither a daemon nor jobs, so that it does not outlive MOSIX. */
void relay_exit_if_idle(struct relay *r);

/* wire.c */
void wires_init(struct relay *r);
/* Takes @s, even on failure. The wire does nothing before wire_start(). */
int wire_open(struct wire *w, struct relay *r, struct stream *s);
void wire_start(struct wire *w);
void wire_close(struct wire *w);
/* Queue a frame, which is written before the loop waits. They return the same as chan_send(). */
int wire_send(struct wire *w, uint16_t type, const void *body, size_t len);
int wire_send_message(struct wire *w, uint16_t type, const ProtobufCMessage *m);

/* busy_wait.c */
void busy_wait_note_packet(struct relay *r);

/* local.c */
void local_listen(struct relay *r, int fd);

/* links.c */
/* Applies the table of nodes and the key. */
void links_configure(struct relay *r, const Mosix__RelayConfig *m);
/* Takes a connection whose preamble the daemon has read. */
void links_accept(struct relay *r, int fd);
/* Returns true if the link to @node is up. Otherwise starts to make it. */
bool link_is_up(struct relay *r, uint32_t node);
/* Sends a frame, after writing @h into its first bytes. Drops it if there is no room or no way. */
void link_send(struct relay *r, uint32_t node, enum frame_type type, const struct frame_header *h,
	       uint8_t *frame, size_t len);
/* The same for a packet, if the user @uid has room in the link's queue. */
void link_send_packet(struct relay *r, uint32_t node, struct packet *p, uint32_t uid);

/* forward.c */
/* Opens the gateway device for the jobs in @pool. */
void forward_open_gateway(struct relay *r, struct pool pool);
/* Takes a packet one step closer to p->h.to. */
void forward_packet(struct relay *r, struct packet *p);
/* Sends a packet to @node, unless it has been going round in circles. */
void forward_to_node(struct relay *r, struct packet *p, uint32_t node);
/* Checks and forwards a packet that the copy @c has sent. */
void forward_from_copy(struct copy *c, struct packet *p);
/* Handles a frame from another relay. Returns 0 or -EPROTO. */
int forward_frame(struct relay *r, uint32_t from, const struct chan_frame *f);

/* routes.c */
void routes_init(struct relay *r);
struct route *route_find(const struct relay *r, uint32_t home, uint32_t address);
/* Finds or adds a route. Returns NULL when out of memory. */
struct route *route_get(struct relay *r, uint32_t home, uint32_t address);
/* Apply the daemon's news about one of this node's jobs, or about all. */
void route_update(struct relay *r, const Mosix__RelayRoute *m);
void routes_replace(struct relay *r, const Mosix__RelayConfig *m);

/* copies.c */
/* Creates a copy in the state COPY_ARRIVING. Returns NULL if @m is invalid or memory runs out. */
struct copy *copy_new(struct relay *r, const Mosix__RelayAttach *m);
/* Applies a message of the guest. Takes @fd, which may be -1. */
void copy_update(struct copy *c, const Mosix__RelayAttach *m, int fd);
/* Handles the end of the guest's connection. May free @c. */
void copy_lose_guest(struct copy *c);
/* Returns true if the copy has delivered, held or passed on the packet. */
bool copy_take(struct copy *c, struct packet *p);
/* Delivers a packet of a connection that has stayed with the former copy p->h.gen. */
void copies_take_closing(struct relay *r, const struct packet *p);
/* Handle FRAME_HELD_PACKET and FRAME_HANDOVER. */
void copies_take_held(struct relay *r, struct packet *p);
void copies_take_handover(struct relay *r, const struct frame_header *h, const uint8_t *records,
			  size_t len);

/* usage.c */
void usage_init(struct relay *r);
/* Adds @amount to one of the counters in r->usage. */
void usage_add(struct relay *r, uint64_t *counter, uint64_t amount);
/* Counts a packet between the copy and @partner, a job's address or 0, on @node. */
void usage_add_packet(struct copy *c, const struct packet *p, uint32_t partner, uint32_t node);

/* name_service.c */
/* Starts or moves the service to the gateway of r->pool. */
void name_service_start(struct relay *r);

#endif
