/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A mosix-mfs that lives but hangs: requests wait in the kernel, and it takes none of them. It is
 * killed, so that the next one goes on with the mount. One that waits for a server does not hang:
 * it takes requests while others are not answered yet, and never has all of its threads wait.
 */
#ifndef MOSIX_DAEMON_MFS_HANG_DETECTOR_H
#define MOSIX_DAEMON_MFS_HANG_DETECTOR_H

#include "daemon/mfs/mount_state.h"
#include "proto/mosix.pb-c.h"

struct chan_frame;

struct mfs_hung {
	bool counts;         /* it tells how many requests it has taken */
	bool takes;          /* some since the last beat */
	uint64_t fetched;    /* that number */
	unsigned int waited; /* beats in a row in which requests waited in vain */
	unsigned int worked; /* other beats */
	unsigned int again;  /* processes in a row that have hung soon after their start */
};

enum mfs_hung_state { MFS_WORKS, MFS_HANGS, MFS_HANGS_AGAIN };

/* Another process. */
void mfs_hung_begin(struct mfs_hung *h);
/* What it says. 0 or -EPROTO. */
int mfs_hung_on_hello(struct mfs_hung *h, const struct chan_frame *f);
void mfs_hung_usage(struct mfs_hung *h, const Mosix__MfsUsage *m);

/* Once a second. @waits: there are requests that nobody has taken. Says once of each process that
 * it hangs; again: so did those before it, and the next one would. */
enum mfs_hung_state mfs_hung_beat(struct mfs_hung *h, bool waits);
/* The same, for the process @p with the mount @k, and does what must be done. */
void mfs_hung_look(struct mfs_hung *h, struct mfs_kept *k, const struct process *p);

#endif
