/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Listens on home's loopback in place of a job that has left home with TCP listeners, and hands
 * each client to a tunnel (doc/tether.md). The job's record keeps the ports for the next daemon.
 */
#ifndef MOSIX_DAEMON_TUNNELS_FORWARDED_PORTS_H
#define MOSIX_DAEMON_TUNNELS_FORWARDED_PORTS_H

#include "daemon/home/jobs.h"

/* Notes the ports of a job that is frozen to leave home. The move's commit opens them. */
void forwarded_ports_collect(struct job *j);
/* Opens, pauses, closes or forgets the job's ports, as its state demands. */
void forwarded_ports_update(struct job *j);
void forwarded_ports_drop(struct job *j);
/* True if home would forward the ports of @j after a move to @node. */
bool forwarded_ports_can_follow(const struct job *j, uint32_t node);
/* True if home now listens at the port @number in place of @j. */
bool forwarded_ports_has(const struct job *j, uint32_t number);

/* @record borrows the ports until the next call of this module. */
void forwarded_ports_save(const struct job *j, Mosix__JobRecord *record);
void forwarded_ports_load(struct job *j, const Mosix__JobRecord *record);
void forwarded_ports_on_link_change(struct node *n);

/* The first runs on the job's node, the second at home. They return -EPROTO if @m is invalid. */
int forwarded_ports_on_request(struct mosixd *d, uint32_t from, Mosix__PortCheck *m);
int forwarded_ports_on_result(struct mosixd *d, uint32_t from, const Mosix__PortCheck *m);

/* subscriptions.c */
extern const struct subscriptions tunnels_subscriptions;

#endif
