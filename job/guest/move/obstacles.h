/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Has an inspector (inspector.h) find out what keeps the job from moving, for a move and for
 * mosixctl explain. Both make the same searches (ckpt/movable/movable.h), and get the same answer.
 */
#ifndef MOSIX_JOB_GUEST_MOVE_OBSTACLES_H
#define MOSIX_JOB_GUEST_MOVE_OBSTACLES_H

#include <stdint.h>

#include "ckpt/movable/movable.h"
#include "common/err.h"
#include "job/carried/carriable.h"
#include "job/container/stdio_ends.h"
#include "job/guest/inspector.h"
#include "job/guest/move/known_disks.h"
#include "job/guest/move/park_check.h"

/* Tells the user that a search had no answer. */
#define OBSTACLES_UNKNOWN "its processes cannot be inspected now; try again"

enum obstacle_search {
	SEARCH_TO_EXPLAIN,  /* lasting obstacles, or else the moment */
	SEARCH_BEFORE_MOVE, /* a walk through directories, or else lasting obstacles */
	SEARCH_LASTING,
	SEARCH_FROZEN, /* the moment, of a job that is frozen for its dump */
};

/* Whether the job may be frozen for a move just now. */
struct moment {
	enum {
		MOMENT_GOOD,
		MOMENT_DOUBT, /* a thread may be beginning a walk (ckpt/movable/tree_walks.c) */
		MOMENT_FILE,  /* a thread may be about to compare a file's device numbers */
		MOMENT_WALK,
		MOMENT_VFORK,
		MOMENT_BAD, /* for another reason */
	} kind;
	bool walks;        /* the job is in a walk, or has certainly begun one */
	bool has_locks;    /* of any kind */
	bool offers_lock;  /* the job holds a write lock that can move */
	bool pledges_lock; /* one of them is a POSIX lock that leaves home */
	uint64_t faults;   /* how often the processes have waited for a page, unless MOMENT_VFORK */
	struct err why;    /* for the user, from MOMENT_WALK on */
};

struct obstacles {
	struct moment moment;
	struct listening listening; /* of a job without its own network; no obstacle by itself */
	struct err stays_away;      /* why a running job cannot come home, or empty */
	struct err harm;            /* why balancing must leave it where it is, or empty */
	bool has_updated_file;      /* this and the next two as in struct movable */
	bool has_job_control, shares_with_family;
	struct err pipe; /* the name of one at which it expects others at home, or empty */
	struct park_signals signals; /* of a frozen job that is being parked */
	struct known_disks disks;    /* of a frozen job that is being saved */
	struct carriable carried;
	size_t count;
	char reasons[MOVABLE_REASONS_MAX][ERR_MAX]; /* the lasting ones */
};

/* Starts a search; see inspector_ask(). @done passes its answer to obstacles_from(). */
void obstacles_search(struct inspector *i, const struct stdio *stdio, enum obstacle_search search,
		      inspector_done_fn *done);
/* True if the job must stay, because a move would drop a write error. @ret then says so. */
bool obstacles_has_lost_writes(const struct job_copy *c, struct err *ret);
/* Makes an inspector's answer safe to read. Returns NULL if there is none. */
struct obstacles *obstacles_from(void *answer);

#endif
