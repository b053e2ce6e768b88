/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Replaces the program of a running mosix-mfsd (wire/upgrade.h). The server recalls what clients
 * cache of files' contents, lets the running requests end, saves its sessions (saved_sessions.h)
 * and executes the new program. To the clients, that looks like a broken connection.
 */
#ifndef MOSIX_MFSFUSE_SERVER_UPGRADE_UPGRADE_H
#define MOSIX_MFSFUSE_SERVER_UPGRADE_UPGRADE_H

#include <stdbool.h>
#include <stdint.h>

#include "mfsfuse/wire/upgrade.h"

upgrade_fn server_upgrade;

/* Enclose each request. The first waits while an upgrade is tried. */
void upgrade_request_begins(uint16_t op);
void upgrade_request_ends(void);
/* True while nothing may be delegated. The caller holds deleg.lock. */
bool upgrade_is_near(void);

#endif
