/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guest's FUSE mounts do without libfuse, because each job would pay for loading that. */
#ifndef MOSIX_JOB_GUEST_FUSE_FUSE_DEVICE_H
#define MOSIX_JOB_GUEST_FUSE_FUSE_DEVICE_H

#include <stddef.h>
#include <stdint.h>
#include <linux/fuse.h>

/* Returns the root of a new mount that is attached nowhere, or a negative errno. */
int fuse_device_mount(int device, const char *name);
/* @error is 0 or a negative errno. Returns false if nobody waits for the reply. */
bool fuse_device_reply(int device, uint64_t id, int error, const void *body, size_t len);
/* Answers a request that needs no knowledge of the files. @flags are those of FUSE_INIT. */
void fuse_device_answer(int device, const struct fuse_in_header *h, uint32_t flags,
			uint32_t write_max);

#endif
