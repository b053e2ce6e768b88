/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one number that covers all that MOSIX programs say to each other, on links between nodes
 * and on local sockets. Programs with unequal numbers refuse each other at the handshake, so later
 * code need not know what the other side can do.
 *
 * Raise the number in a release that changes any message. A release that keeps it can replace the
 * programs of another under running jobs. Stored data has versions of its own.
 */
#ifndef MOSIX_COMMON_PROTOCOL_H
#define MOSIX_COMMON_PROTOCOL_H

#define MOSIX_PROTOCOL 2

#endif
