/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The FUSE mount of the relayed files (relayed_files.h). It is attached nowhere, so only the
 * descriptors of the job lead to it. This module answers what needs no deputy.
 */
#ifndef MOSIX_JOB_GUEST_FUSE_RELAYED_MOUNT_H
#define MOSIX_JOB_GUEST_FUSE_RELAYED_MOUNT_H

#include <ev.h>

#include "job/guest/fuse/fuse_device.h"
#include "job/guest/streams.h"

#define RELAYED_PART_MAX (1u << 20) /* the kernel cuts a longer write into parts */
#define RELAYED_PAGES 256u

/* A request about the file of a stream. */
struct relayed_request {
	uint32_t opcode;
	uint64_t id;
	pid_t tid;
	uid_t uid;
	unsigned int stream;
	const void *body; /* valid until the handler returns */
};

/* The owner sets the first four fields, and leaves the others zeroed. */
struct relayed_mount {
	const struct job_copy *copy;
	const struct stdio *stdio;
	/* Returns false if it does not know the request. Otherwise it must reply, now or later. */
	bool (*handle)(void *arg, const struct relayed_request *q);
	void *arg;
	void *buffer; /* NULL unless it is mounted */
	int root;
	ev_io io;
};

/* Returns 0 or a negative errno. */
int relayed_mount_start(struct relayed_mount *m);
/* Answers requests outside the event loop, until @fd is readable or clock_ms() is @end_ms. */
void relayed_mount_serve_until(const struct relayed_mount *m, int fd, int64_t end_ms);
/* Returns a descriptor for writing to the file of @stream, or a negative errno. */
int relayed_mount_open(struct relayed_mount *m, unsigned int stream, int flags);
/* @error is 0 or a negative errno. Returns false if nobody waits for the reply. */
bool relayed_mount_reply(const struct relayed_mount *m, uint64_t id, int error, const void *body,
			 size_t len);
/* Unless @home_fd is negative, a stat shim will ask the deputy about that descriptor. */
void relayed_mount_reply_file(const struct relayed_mount *m, uint64_t id, unsigned int stream,
			      uint64_t size, mode_t mode, int home_fd);
/* Breaks the connection, so that all calls fail. */
void relayed_mount_stop(struct relayed_mount *m);

#endif
