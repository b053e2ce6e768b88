/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This record describes the copy to the guest's modules. They borrow it as const; only the files
 * that include guest.h change it. It is empty until mosixd assigns a job to the guest.
 */
#ifndef MOSIX_JOB_GUEST_JOB_COPY_H
#define MOSIX_JOB_GUEST_JOB_COPY_H

#include <stdint.h>
#include <sys/types.h>

#include "ckpt/files/stat_shim.h"
#include "common/system/proc.h"
#include "job/carried/traps.h"
#include "job/container/container.h"
#include "policy/handover/guest_machine.h"
#include "proto/mosix.pb-c.h"

struct job_copy {
	uint64_t job;
	uint32_t gen;
	char *cgroup;
	char *tree;           /* "/" at home, else where the home node's tree is mounted */
	Mosix__JobSpec *spec; /* NULL until the job starts or arrives */
	struct container container;
	pid_t init;            /* 0 = none */
	int proc;              /* the kernel's /proc of its PID namespace, or -1 */
	bool stopped;          /* by a signal */
	bool stops_for_deputy; /* it has got SIGSTOP for that, and no stop has been reported */
	bool has_told_stop; /* the job has stopped first, and its deputy has sent no SIGCONT since
			     */
	struct stat_view view;   /* as its tether gives it */
	bool has_own_numbers;    /* a process has seen this node's file numbers in spite of that */
	struct traps traps;      /* of its tether */
	Mosix__Parking *parking; /* while the copy is being parked or resumed; else NULL */
	struct guest_machine machine;
};

/* Returns the state that GuestHello reports. */
Mosix__GuestState job_copy_state(const struct job_copy *c);
/* True if the copy has started and no move has frozen it. A move may be copying its memory. */
bool job_copy_is_running(const struct job_copy *c);
/* True if a move or checkpoint holds the job: no I/O or signal may pass to or from it. */
bool job_copy_is_frozen(const struct job_copy *c);
/* True while the job is being saved to a checkpoint. */
bool job_copy_is_saving(const struct job_copy *c);
bool job_copy_is_at_home(const struct job_copy *c);
/* True for a root, and for an automatic child that has come home: processes may leave these. */
bool job_copy_may_spread(const struct job_copy *c);
/* True if the job has a deputy that can hold descriptors for it (doc/carried.md). */
bool job_copy_carries(const struct job_copy *c);
/* Returns the view that the job gets here, apart from aliases. */
struct stat_view job_copy_plain_view(const struct job_copy *c);
/* True if its processes know their files by home's numbers, which a move then keeps. */
bool job_copy_keeps_numbers(const struct job_copy *c);

#define JOB_TREE_MAX 64
/* Returns the path of the home node's "/", which may be @buf. May wait a few seconds for it. */
const char *job_copy_find_tree(const struct job_copy *c, char buf[JOB_TREE_MAX]);
/* True until the placeholder for the program's parent ends. */
bool job_copy_has_placeholder(const struct job_copy *c);
/* Returns the path of the file @name of the process that has @pid in the job. */
struct proc_path job_copy_proc_path(const struct job_copy *c, uint32_t pid, const char *name);
/* Signals the process that has @pid in the job. Returns 0, -ESRCH or another negative errno. */
int job_copy_signal(const struct job_copy *c, uint32_t pid, int sig);
/* Returns -EALREADY if this is a further try of a job that goes on at a new home. Sets @e. */
int job_copy_check_fence(struct job_copy *c, struct err *e);

#endif
