/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides what a restore does with each file that has changed since its checkpoint. */
#ifndef MOSIX_MFSFUSE_SERVER_WITNESS_PLAN_H
#define MOSIX_MFSFUSE_SERVER_WITNESS_PLAN_H

#include "mfsfuse/server/server.h"
#include "mfsfuse/server/witness/watch.h"

enum verdict {
	VERDICT_NONE,
	VERDICT_CUT,
	VERDICT_SET_ASIDE,
	VERDICT_INSIDE, /* a new directory, whose verdict covers it */
	/* The file stays as it is, with a warning. */
	VERDICT_CREATED,
	VERDICT_SHARED,
	VERDICT_HELD,
	VERDICT_CHANGED,
	VERDICT_SHORTER,
	VERDICT_UNKNOWN,
	VERDICT_UNSEEN,
	VERDICT_DENIED,
	VERDICT_IN_USE,
	VERDICT_RACED, /* it is cut, but somebody else wrote at that moment */
	VERDICTS,
};

struct step {
	enum verdict verdict;
	char *path;
	struct file_facts facts;
	struct length length;
	enum witness_use use; /* by the restored job */
	uint64_t bytes;       /* its present size */
	unsigned int number;  /* in the name beside it; 0 while there is none */
};

struct plan {
	struct watch *w;
	const struct request *peer; /* its exports apply; NULL for a request of this node */
	bool rolls_back, is_preview, original_runs;

	/* plan_make() sets the rest. */
	uint32_t epoch; /* of the checkpoint; 0 if that is unknown */
	bool has_gap;   /* the witness has missed a while */
	bool is_blind;  /* it cannot tell of a place where the job works */
	struct step *steps;
	size_t count, room;
};

void plan_make(struct plan *p, const struct witness_request *m);
/* Adds the lines for the user to @out. */
void plan_describe(const struct plan *p, struct packer *out);
void plan_done(struct plan *p);

#endif
