/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Replaces a mosix-relay that runs old code (daemon/base/replacement.h). The next relay carries on
 * where it stopped, except for the packets that it holds during a move and for closing connections
 * (relay/closing_flows.h). So the daemon asks it to exit when it has neither.
 */
#ifndef MOSIX_DAEMON_NETWORK_RELAY_UPGRADE_H
#define MOSIX_DAEMON_NETWORK_RELAY_UPGRADE_H

struct mosixd;

/* @ask sends the relay its configuration with a request to exit. */
void relay_upgrade_init(struct mosixd *d, void (*ask)(struct mosixd *d));
void relay_upgrade_done(void);
void relay_upgrade_on_connected(void);
/* The relay has answered that it must stay. */
void relay_upgrade_on_postponed(void);

#endif
