/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the descriptors that a job's deputy holds, or is to hold when the job leaves. Each search
 * hides what it has found from this process's snapshots, so no other check takes it for an
 * obstacle. Call these in an inspector.
 */
#ifndef MOSIX_JOB_CARRIED_CARRIABLE_H
#define MOSIX_JOB_CARRIED_CARRIABLE_H

#include "ckpt/process/carried_file.h"
#include "ckpt/process/snapshot.h"
#include "common/err.h"
#include "job/carried/traps.h"
#include "proto/mosix.pb-c.h"

struct carriable {
	size_t count;
	struct carried_file files[CARRIED_MAX];
	struct traps traps;
	struct err obstacle; /* "REASON; REMEDY", after the words "because it"; or empty */
};

enum carriable_scope {
	CARRIABLE_NOTHING,
	CARRIABLE_STAND_INS,   /* of a job away from home */
	CARRIABLE_CONNECTIONS, /* of an ordinary job at home, unless it listens */
	CARRIABLE_ALL,         /* of a child at home */
	CARRIABLE_FOR_SPLIT,   /* of the snapshot's first process, but for those that become streams
				*/
	CARRIABLE_AS_PLANNED,  /* of a borrowed process */
};

/* It does not count as sharing if @deputy has a descriptor too. */
void carriable_find(struct carriable *ret, enum carriable_scope scope, struct snapshot *job,
		    const Mosix__JobSpec *spec, pid_t deputy);

#endif
