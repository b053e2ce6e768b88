/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one number that covers all that MOSIX programs say to each other, on links between nodes
 * and on local sockets. Programs with unequal numbers refuse each other at the handshake, so later
 * code need not know what the other side can do.
 *
 * Raise the number in a release that changes any message. A release that keeps it can replace the
 * programs of another under running jobs. Stored data has versions of its own.
 *
 * Gossip keeps its format across numbers: a refused node must still count as alive, or its jobs
 * would be given up while they run.
 */
#ifndef MOSIX_COMMON_PROTOCOL_H
#define MOSIX_COMMON_PROTOCOL_H

#define MOSIX_PROTOCOL 2

#define PROTOCOL_QUOTE(text) #text
#define PROTOCOL_LABEL(name, number) name "-" PROTOCOL_QUOTE(number)
/* Names the key of the links between relays, so that unequal numbers fail in the TLS handshake. */
#define PROTOCOL_RELAY_LABEL PROTOCOL_LABEL("relay", MOSIX_PROTOCOL)

/* Ends the message of such a refusal. */
#define PROTOCOL_REMEDY "bring all nodes to one release with 'mosixctl upgrade'"

#endif
