/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Replaces the program of a running mosix-mfsd (wire/upgrade.h). The server recalls what clients
 * cache of files' contents, lets the running requests end, saves its sessions (saved_sessions.h)
 * and executes the new program. To the clients, that looks like a broken connection.
 */
#ifndef MOSIX_MFSFUSE_SERVER_UPGRADE_UPGRADE_H
#define MOSIX_MFSFUSE_SERVER_UPGRADE_UPGRADE_H

#include "mfsfuse/wire/upgrade.h"

upgrade_fn server_upgrade;

#endif
