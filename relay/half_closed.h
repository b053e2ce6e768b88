/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps half-closed connections in home's connection tracking, on which their NAT depends.
 *
 * Linux takes a repeated FIN for the other end's, and then forgets the connection after two minutes
 * of silence. So the relay repeats the job's last acknowledgement for such a connection. This
 * reminder has the flag URG but no urgent data, and the gateway's rules drop it once connection
 * tracking has seen it.
 */
#ifndef MOSIX_RELAY_HALF_CLOSED_H
#define MOSIX_RELAY_HALF_CLOSED_H

#include "common/net/ip_packet.h"

#define HALF_CLOSED_MAX 65536 /* beyond this the oldest connection gets no more reminders */

struct relay;

/* Notes a packet that the relay writes to the gateway device (@from_job), or has read from it. */
void half_closed_note(struct relay *r, const struct ip_packet *p, bool from_job);
/* Forgets all connections. */
void half_closed_clear(struct relay *r);

#endif
