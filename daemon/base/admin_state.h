/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state that an administrator gives a running node with mosixctl. A file keeps it across
 * restarts and reboots. Every part may read it; only daemon/balance/admin_commands.c changes it.
 */
#ifndef MOSIX_DAEMON_BASE_ADMIN_STATE_H
#define MOSIX_DAEMON_BASE_ADMIN_STATE_H

#include <ev.h>

#include "common/config/settings.h"

#define ADMIN_STATE_FILE CONF_STATE "/controls"

struct admin_state {
	bool drain;       /* all jobs must leave, and none may arrive */
	bool block;       /* jobs of other homes may not arrive */
	bool stay;        /* balancing does not move the jobs of this home */
	bool balance_off; /* this node moves no job for the sake of load */
	bool goes_down;   /* see daemon/shutdown.h; neither this nor its drain is stored */
};

/* Reads the file. If it is unreadable, logs that and sets nothing, so that the node still works. */
void admin_state_load(struct admin_state *k);
/* Has the file written; see state_file.h. */
void admin_state_store(struct ev_loop *loop, struct admin_state *k, void (*done)(void *arg, int r),
		       void *arg);

#endif
