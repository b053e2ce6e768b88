/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A tunnel carries one TCP connection over a peer link: from a client at a job's home to the job's
 * listener on another node. Each daemon holds one end. A tunnel outlives its port and its job, so
 * that the last bytes arrive. If the link or a daemon fails, client and job get a reset.
 *
 * A tunnel in the other direction carries a connection to the job's control.sock to its home.
 */
#ifndef MOSIX_DAEMON_TUNNELS_TUNNEL_H
#define MOSIX_DAEMON_TUNNELS_TUNNEL_H

#include <sys/types.h>

#include "proto/mosix.pb-c.h"

struct copy;
struct job;
struct mosixd;
struct node;

/* Takes the accepted socket @fd, and leads it to @j or resets it. The job's node must be linked. */
void tunnel_open(const struct job *j, int fd);
/* Takes @fd, and leads it to the mosixd of the home of @c, or closes it. */
void tunnel_open_home(const struct copy *c, uid_t uid, Mosix__Caller *caller, int fd);
void tunnels_free(struct mosixd *d);

/* These return -EPROTO if the message is invalid. */
int tunnels_on_open(struct mosixd *d, uint32_t from, const Mosix__TunnelOpen *m);
int tunnels_on_data(struct mosixd *d, uint32_t from, const Mosix__TunnelData *m);

void tunnels_on_link_down(struct node *n);
void tunnels_mark_links(struct mosixd *d);

#endif
