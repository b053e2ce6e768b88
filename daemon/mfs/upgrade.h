/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Replaces a mosix-mfsd or mosix-mfs that runs old code (daemon/base/replacement.h). The process
 * executes the new program itself (mfsfuse/wire/upgrade.h).
 */
#ifndef MOSIX_DAEMON_MFS_UPGRADE_H
#define MOSIX_DAEMON_MFS_UPGRADE_H

#include "daemon/base/process.h"
#include "proto/mosix.pb-c.h"

struct mfs_upgrade;
struct mosixd;

/* The supervisor lends these for the lifetime of the upgrade. */
struct mfs_supervised {
	const char *name, *program;
	const char *child; /* name of a program that it starts, or NULL */
	const struct process *process;
	/* Sends the configuration with a request for an upgrade. */
	void (*ask)(void *slot);
	void *slot;
};

/* Returns NULL if out of memory. */
struct mfs_upgrade *mfs_upgrade_new(struct mosixd *d, const struct mfs_supervised *s);
void mfs_upgrade_free(struct mfs_upgrade *u);
void mfs_upgrade_on_hello(struct mfs_upgrade *u, const Mosix__MfsHello *m);

#endif
