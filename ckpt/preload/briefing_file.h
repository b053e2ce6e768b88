/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The briefing: memory that the worker shares with the library that it preloads into criu or tar.
 * The worker names the job's user and files in it (ckpt/criu/briefing.h), and the library reports
 * there that its guards are in place (briefed.h).
 */
#ifndef MOSIX_CKPT_PRELOAD_BRIEFING_FILE_H
#define MOSIX_CKPT_PRELOAD_BRIEFING_FILE_H

#include <limits.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>
#include <sys/types.h>

#include "ckpt/process/carried_file.h"
#include "common/files/lent_file.h"

/*
 * The environment variable with the path of the file. A new layout needs a new variable name,
 * because an upgrade can replace the libraries under a running worker.
 */
#define BRIEFING_ENV "MOSIX_BRIEFING_2"
#define LEFTOVER_LINK "link_remap." /* begins the name of a link that a dump creates */
/* The descriptor with which tar gets the directory to pack or to fill. */
#define BRIEFING_TAR_DIRECTORY 3
/* The file is sparse, so these limits cost no memory. */
#define BRIEFING_GROUPS_MAX 65536
#define BRIEFING_HELD_MAX (1u << 20)
#define BRIEFING_LOGS_MAX (1u << 20)
#define BRIEFING_ALIASES_MAX 128

enum briefing_report {
	BRIEFING_LOADED = 1,       /* criu has loaded the library */
	BRIEFING_ACTS_AS_USER = 2, /* criu's calls on paths pass through the library */
	BRIEFING_TRACES = 4,       /* so do its calls of ptrace() in a restore */
	BRIEFING_TAR = 8,          /* tar runs with the user's rights */
	BRIEFING_DROPS_WATCH = 16, /* a restore has left out a watch: see file_watches.c */
	BRIEFING_NEEDS_WATCH = 32, /* it has failed at one that the job waits for */
	BRIEFING_SIGNALLED = 64,   /* a SIGSTOP or SIGTRAP has met the code of a dump */
};

enum briefing_task {
	BRIEFING_DUMP,
	BRIEFING_ARRIVAL,    /* the restore of a move; the source still holds the job's files */
	BRIEFING_CHECKPOINT, /* the restore of a checkpoint; nobody vouches for inode numbers */
};

/* A file that the job holds, identified as common/files/identity.h describes. */
struct held_file {
	uint64_t inode;
	dev_t dev; /* 0 if only the mark is known */
	uint16_t mark;
	uint16_t access; /* R_OK and W_OK; 0 for a working directory or O_PATH */
};

/* A dump takes the files on a foreign mount for files on the job's own (adopted_files.h). */
struct mount_alias {
	uint64_t foreign, own;
};

struct briefing_file {
	/* The library writes these. */
	atomic_uint reports;   /* enum briefing_report */
	char unknown_call[32]; /* a function on paths that criu uses and the library lacks */
	char denied[PATH_MAX]; /* the last path that the user could not open */

	/* The worker writes these. */
	atomic_bool ready; /* criu is about to touch the job, and the rest is complete */
	enum briefing_task task;
	uid_t uid;
	gid_t gid;
	uint32_t group_count, held_count;
	uint32_t placeholder; /* its PID in the restored job, or 0 */
	dev_t images_dev;     /* of criu's images */
	dev_t memory_dev;     /* of shared memory without a path */
	dev_t run_dev;        /* of the job's /run, in which only root can create files */
	dev_t shm_dev;        /* of the job's /dev/shm, in which only the user can */
	gid_t groups[BRIEFING_GROUPS_MAX];
	struct held_file held[BRIEFING_HELD_MAX]; /* sorted by held_compare(), each file once */
	uint32_t carried_count;
	struct carried_file carried[CARRIED_MAX];
	uint64_t max_processes; /* as in struct namespace_owner */
	uint32_t lent_count;
	struct lent_file lent[LENT_MAX];
	uint32_t alias_count;
	struct mount_alias aliases[BRIEFING_ALIASES_MAX];
	uint32_t log_count;
	uint32_t logs[BRIEFING_LOGS_MAX]; /* inodes of sockets, sorted by log_compare() */
};

static inline int log_compare(const void *first, const void *second)
{
	return memcmp(first, second, sizeof(uint32_t));
}

static inline int held_compare(const void *first, const void *second)
{
	const struct held_file *a = first, *b = second;

	if (a->inode != b->inode)
		return a->inode < b->inode ? -1 : 1;
	if (a->mark != b->mark)
		return a->mark < b->mark ? -1 : 1;
	return a->dev < b->dev ? -1 : a->dev > b->dev;
}

#endif
