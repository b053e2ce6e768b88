/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches the root of a family for a busy process that is worth a split. */
#ifndef MOSIX_JOB_GUEST_FAMILY_CANDIDATES_H
#define MOSIX_JOB_GUEST_FAMILY_CANDIDATES_H

#include "job/guest/inspector.h"
#include "job/split/plan.h"

#define CANDIDATE_COMMAND_MAX 256
#define CANDIDATES_LENT_MAX 8  /* splits at a time */
#define CANDIDATES_LOOKS_MAX 4 /* at the ties of processes, in one search */

struct candidate_question {
	const struct stdio *stdio; /* the inspector has it at the same address */
	dev_t terminal;            /* of the job, or 0 */
	/* Unused entries are 0. */
	pid_t lent[CANDIDATES_LENT_MAX];   /* are leaving, perhaps from another cgroup */
	pid_t failed[CANDIDATES_LENT_MAX]; /* could not leave, and so have to wait ever longer */
};

/* A busy process that has to stay. */
struct tied_process {
	pid_t pid;
	uint64_t start;
	char name[16];
	struct err obstacle; /* as in struct ties */
};

struct candidate {
	int64_t search_usec; /* CPU time for looking at all processes */
	struct tied_process tied[CANDIDATES_LOOKS_MAX];
	size_t tied_count;
	pid_t pid; /* 0: there is none, and the rest is empty */
	pid_t inner_pid, inner_parent, group;
	uint64_t start, digest, plan_digest, memory_bytes;
	bool is_tree, fetches_tasks; /* see Split */
	uint32_t rivals;             /* other busy processes */
	char name[16], command[CANDIDATE_COMMAND_MAX];
	struct plan plan;
	uint64_t semaphores[FAR_SEMAPHORES_MAX], library;
	size_t semaphore_count;
};

/* Takes a struct candidate_question, and gives a struct candidate. */
extern const struct inspection candidate_search;

#endif
