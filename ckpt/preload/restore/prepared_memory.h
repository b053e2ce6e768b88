/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How the worker (ckpt/worker/shared_setup.h) offers prepared shared memory to criu's library. */
#ifndef MOSIX_CKPT_PRELOAD_RESTORE_PREPARED_MEMORY_H
#define MOSIX_CKPT_PRELOAD_RESTORE_PREPARED_MEMORY_H

/*
 * A memfd whose name in the images begins like this is prepared. The name is the path of a socket
 * in the job, at which the worker sends the descriptor.
 */
#define PREPARED_MEMFD_DIRECTORY "/run"
#define PREPARED_MEMFD PREPARED_MEMFD_DIRECTORY "/.mosix-memory-"

/* A link in criu's private /tmp to the ipc namespace that holds the prepared segments. */
#define PREPARED_NAMESPACE "/tmp/mosix-ipc"
#define NEXT_SEGMENT_ID "/proc/sys/kernel/shm_next_id"

#endif
