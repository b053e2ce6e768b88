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
#include <stdint.h>
#include <sys/types.h>

struct gate_event {
	struct gate *gate;
	bool is_open; /* or else a read, write or mmap */
	int fd;       /* the file, open for reading */
	pid_t tid;    /* the thread that waits; 0: it is outside of the server's PID namespace */
};

struct gate {
	/*
	 * Returns false to allow the call at once. All local users of marked files wait for this.
	 */
	bool (*needs_decision)(const struct gate_event *event);
	/* Runs in a thread of its own and may block. Returns false to refuse the call. */
	bool (*decide)(const struct gate_event *event);
	/*
	 * The errno of a refused call; before Linux 6.14 it becomes EPERM. If this is set, the gate
	 * also refuses calls when too many wait for a decision.
	 */
	uint32_t error;
	/*
	 * If set, the gate waits for a write lease on the file to end. Otherwise such a lease makes
	 * the kernel refuse the call.
	 */
	bool waits_for_leases;
	/* If set, its marks end when the kernel drops the inode, and keep no deleted file alive. */
	bool is_evictable;

	int fan; /* -1: the gate does not run */
	atomic_uint deciding;
	struct user_count *users; /* of the deciding threads; gate.c has its lock */
};

/* Gives the calling thread a table of its own, with descriptors 0 to 2 and these. */
void thread_keep_descriptors(int one, int other);

void gate_start(struct gate *gate);

/* Starts a gate that decides nothing: it blocks even our own threads, until gate->fan is closed. */
void gate_start_closed(struct gate *gate);

/* Stops the opens of the file @fd from now on. Returns false if it cannot. */
bool gate_watch(const struct gate *gate, int fd);
/* Here @fd may have O_PATH. */
void gate_unwatch(const struct gate *gate, int fd);

/*
 * Like gate_watch(), and after gate_heed_access() it also stops reads, writes and mappings through
 * the descriptors that are opened from now on. This needs Linux 6.14.
 */
bool gate_watch_access(const struct gate *gate, int fd);
void gate_heed_access(const struct gate *gate, int fd);
void gate_unwatch_access(const struct gate *gate, int fd);

#endif
