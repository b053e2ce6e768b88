/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A gate blocks this node's own processes at marked files, using fanotify permission events, until
 * mosix-mfsd has decided about their system call. If the server dies, the kernel lets them
 * continue.
 *
 * A gate's threads have their own descriptor table, because the kernel would fail the local call if
 * clients had used up the server's descriptors. So the callbacks must use no descriptor of the
 * server except server.proc.
 */
#ifndef MOSIX_MFSFUSE_SERVER_CHANGES_GATE_H
#define MOSIX_MFSFUSE_SERVER_CHANGES_GATE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct gate_event {
	struct gate *gate;
	uint64_t mask;
	int fd;    /* the file, open for reading */
	pid_t tid; /* the thread that waits; 0: it is outside of the server's PID namespace */
};

struct gate {
	/*
	 * Returns false to allow the call at once. All local users of marked files wait for this.
	 */
	bool (*needs_decision)(const struct gate_event *event);
	/* Runs in a thread of its own and may block. Returns false to refuse the call. */
	bool (*decide)(const struct gate_event *event);
	/*
	 * The errno of a refused call; before Linux 6.14 only EPERM works. If this is set, the gate
	 * also refuses calls when too many wait for a decision.
	 */
	uint32_t error;
	/*
	 * If set, the gate waits for a write lease on the file to end. Otherwise such a lease makes
	 * the kernel refuse the call.
	 */
	bool waits_for_leases;
	int fan; /* for fanotify_mark(); -1: the gate does not run */
	atomic_uint deciding;
};

void gate_start(struct gate *gate);

#endif
