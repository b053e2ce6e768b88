/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the servers that a job's user can reach in home's /run: the sockets there, and the folders
 * that hold one. The job has a /run of its own, and gets a mount for each of them.
 */
#ifndef MOSIX_DAEMON_HOME_START_RUN_SERVERS_H
#define MOSIX_DAEMON_HOME_START_RUN_SERVERS_H

#include "proto/mosix.pb-c.h"

/* Sets run_servers. Call it after home_devices_describe(). Returns 0 or a negative errno. */
int run_servers_describe(Mosix__JobSpec *s);

#endif
