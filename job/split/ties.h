/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads what joins a running process to the rest of its family. Call these in an inspector. */
#ifndef MOSIX_JOB_SPLIT_TIES_H
#define MOSIX_JOB_SPLIT_TIES_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/process/far_semaphore.h"
#include "ckpt/process/snapshot.h"
#include "common/err.h"
#include "job/init/init.h"
#include "job/split/tree.h"

#define TIES_FDS_MAX INIT_DESCRIPTORS_MAX
#define TIES_MAPPED_MAX 256

struct tied_fd {
	int number, flags;
	enum {
		TIED_NOTHING, /* such as /dev/null or a directory */
		TIED_PIPE,
		TIED_FILE,
		TIED_DELETED,
		TIED_TERMINAL,
		TIED_OBJECT, /* of the kernel, such as an eventfd */
	} kind;
	bool is_standard_output; /* it is the same open file as descriptor 1 or 2 */
	bool appends_alone;      /* it has O_APPEND, and can be opened anew */
	bool is_watched;         /* by epoll */
	uint64_t name;           /* ties_name() */
	uint64_t inode;
};

struct ties {
	pid_t parent, group, session;
	struct tree tree;
	struct tied_fd fds[TIES_FDS_MAX];
	size_t fd_count;
	uint64_t semaphores[FAR_SEMAPHORES_MAX], library; /* as in the message Split */
	size_t semaphore_count;
	bool is_in_library;
	uint32_t posts;                   /* see struct far_state */
	uint64_t mapped[TIES_MAPPED_MAX]; /* ties_name() of each read-only shared mapping */
	size_t mapped_count;
	/* Why ties_read() has failed: "REASON; REMEDY", after the words "because it". Or empty. */
	struct err obstacle;
};

/*
 * Returns false if the process is gone or cannot leave: beside its carried descriptors it has a
 * socket, a device, a named pipe, a lock or shared memory; or a file whose numbers it remembers, if
 * those would change. @terminal is the device of its job's terminal, or 0. The next two are as in
 * struct movable_job.
 */
bool ties_read(pid_t pid, dev_t terminal, bool may_renumber, bool keeps_numbers, struct ties *ret);
/* Returns a hash of holding_name(), or 0. */
uint64_t ties_name(struct holding *h);
/*
 * Returns a hash of all that a plan (plan.h) relies on. Of the files only @shared count, so that
 * the process may open and close others until it is frozen. With @only_shared that holds for all
 * descriptors.
 */
uint64_t ties_digest(const struct ties *t, const uint32_t *shared, size_t shared_count,
		     bool only_shared);

#endif
