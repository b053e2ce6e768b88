/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The facts about this mosix-mfsd process that all layers need. */
#ifndef MOSIX_MFSFUSE_SERVER_BASE_SERVER_H
#define MOSIX_MFSFUSE_SERVER_BASE_SERVER_H

#include <stdatomic.h>
#include <stdint.h>

struct server {
	int root;            /* O_PATH of the served "/" */
	int proc;            /* /proc/self; the working directory of all threads is its fd/ */
	atomic_uint node;    /* this node's number; 0 = unknown */
	uint64_t epoch;      /* random per process: tells clients that a restart lost their files */
	uint64_t era;        /* tells clients that a power cut lost changes (era.h); 0 = unknown */
	int64_t former_nsec; /* when the former mosix-mfsd started or shut down; or 0 */
	atomic_bool shutting_down; /* the node is shutting down and serves no other node */
	bool fine_times;           /* the kernel has them for some file systems (mounts.h) */
	unsigned int pins_max;
	atomic_uint pins;
};
extern struct server server;

#endif
