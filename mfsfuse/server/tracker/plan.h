/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides what a restore does with each file that has changed since its checkpoint. */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_PLAN_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_PLAN_H

#include "mfsfuse/server/session/request.h"
#include "mfsfuse/server/tracker/path_set.h"
#include "mfsfuse/server/tracker/watch.h"

enum verdict {
	VERDICT_NONE,
	VERDICT_CUT,
	VERDICT_SET_ASIDE,
	VERDICT_INSIDE, /* a new directory, whose verdict covers it */
	VERDICT_BACK,   /* the restore has put another file in its place */
	VERDICT_LEFT,   /* it could be undone, but other files cannot */
	/* These are doubts: the file may differ from what the job remembers. */
	VERDICT_REMOVED,
	VERDICT_GONE,
	VERDICT_TAKEN,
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

/* The restored job may write over newer bytes. This says how the restore keeps them. */
enum keep {
	KEEP_NOTHING,
	KEEP_TAIL,       /* what follows length.bytes is copied beside the file */
	KEEP_IMPOSSIBLE, /* they may be anywhere in the file, which is a doubt too */
};

struct step {
	enum verdict verdict;
	enum keep keep;
	char *path; /* under which the job knows it; NULL if that is unknown */
	struct file_facts facts;
	struct length length;
	enum witness_use use;    /* by the restored job */
	bool overwrites;         /* it has the file open, but not for appending */
	bool is_behind_link;     /* @path is where a symbolic link now leads the job */
	bool may_be_cleared;     /* a directory has the name, which the job may remove again */
	struct object_key found; /* has the name now */
	uint64_t bytes;          /* its present size */
	unsigned int number;     /* in the name beside it; 0 while there is none */
};

struct plan {
	struct watch *w;
	const struct request *peer; /* its exports apply; NULL for a request of this node */
	const struct witness_request *request;
	struct packer further; /* the files of its WITNESS_LIST; the plan owns them */
	bool rolls_back, overwrites, is_preview, original_runs;

	/* plan_make() sets the rest. */
	uint32_t epoch;     /* of the checkpoint; 0 if that is unknown */
	int64_t epoch_nsec; /* when it began, or 0 */
	bool has_gap;       /* the write tracker has missed a while */
	bool is_blind;      /* it cannot tell of a place where the job works */
	struct step *steps;
	size_t count, room;
	size_t of_log;             /* so many of the first steps come from the write log */
	struct step_place *index;  /* of those, sorted by key */
	struct path_set returning; /* the files that the restore puts back */
};

/* Returns 0 or -ENOMEM. */
int plan_make(struct plan *p);
/* Adds a file that the write log does not have. All from @offset on may be newer. */
void plan_add_file(struct plan *p, uint64_t offset, const struct local_file *file,
		   enum verdict verdict, enum keep keep);
/* Returns the step with a doubt that has the highest verdict, or NULL. */
const struct step *plan_find_doubt(const struct plan *p);
/* The tracker undoes all changes or none. Only --roll-back with --overwrite lets it undo a part. */
bool plan_may_undo(const struct plan *p);
/* Gives VERDICT_LEFT to all that it would undo. */
void plan_leave(struct plan *p);
/* True if the restore renames the file of @s, or a new directory around it. */
bool plan_sets_aside(const struct plan *p, const struct step *s);
/* True if the restore puts a saved file at @path. */
bool plan_comes_back(const struct plan *p, const char *path);
/* Like local_files_open(), but the job follows a symbolic link that is not its own. */
int plan_open_as_job(const struct plan *p, const char *path, struct local_file *ret);
struct unpacker plan_further_files(const struct plan *p);
/* Opens the file that the step has found. Returns 0 or a negative errno. */
int plan_open(const struct plan *p, const struct step *s, struct local_file *ret);
void plan_done(struct plan *p);

#endif
