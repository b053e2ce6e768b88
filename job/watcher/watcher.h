/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-watcher sends the programs of a family's root to other nodes (doc/families.md). It is a
 * fork of the guest that has the identity of the job's user. Its one further right is to trace the
 * processes of that job. That includes mosix-init, so it takes their PIDs only from the kernel.
 */
#ifndef MOSIX_JOB_WATCHER_WATCHER_H
#define MOSIX_JOB_WATCHER_WATCHER_H

#include <sys/types.h>

#include "job/container/stdio_ends.h"
#include "proto/mosix.pb-c.h"

struct watcher_setup {
	const Mosix__JobSpec *spec;
	const struct stdio *stdio;
	pid_t init;
	int reports; /* bound to WATCHER_SOCKET */
	int ready;   /* gets one struct err, whose text is empty if the job is being watched */
};

/* Runs until the job has ended. Call it as root, in a new process. */
[[noreturn]] void watcher_run(const struct watcher_setup *setup);

#endif
