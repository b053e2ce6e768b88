/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps criu's version in this node's description up to date. When criu is installed, replaced or
 * removed, a thread asks it again. If the answer differs, the links to other nodes are made anew,
 * because mosixd reads the description from a link's Hello.
 */
#ifndef MOSIX_DAEMON_CLUSTER_CRIU_WATCH_H
#define MOSIX_DAEMON_CLUSTER_CRIU_WATCH_H

struct mosixd;

/* Call it before the description is read, so that no change is missed. */
void criu_watch_start(struct mosixd *d);
void criu_watch_stop(struct mosixd *d);
/* Asks criu again although its file is the same: a library that it lacked may be there now. */
void criu_watch_ask_again(void);

#endif
