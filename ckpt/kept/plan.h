/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides what a restore does about each kept file (list.h), and changes nothing on disk. The
 * caller has the rights of the job's user. doc/checkpoints.md has the rules as a table.
 */
#ifndef MOSIX_CKPT_KEPT_PLAN_H
#define MOSIX_CKPT_KEPT_PLAN_H

#include "ckpt/kept/list.h"
#include "common/pack.h"

/* An attribute of a written file that a restore has made: the inode number of the original. */
#define KEPT_ORIGIN "user.mosix.origin"

/*
 * SQLite and DuckDB find their journals by these suffixes, and apply them to whatever database has
 * that name. The list ends with NULL.
 */
extern const char *const kept_journal_suffixes[];

enum kept_state {
	KEPT_SAME,     /* it has the saved bytes, under whatever inode number */
	KEPT_GROWN,    /* further bytes follow them; without File.sums, it is just longer */
	KEPT_CHANGED,  /* in place */
	KEPT_REPLACED, /* another file has the name */
	KEPT_GONE,
	KEPT_UNREACHABLE,
};

enum kept_action {
	KEPT_SKIP, /* if the job holds the file, it must have the saved inode number */
	KEPT_USE,  /* the job gets what is there now */
	KEPT_PUT_BACK,
	KEPT_ROLL_BACK,
	KEPT_COPY,   /* the job gets the kept contents as a deleted file */
	KEPT_REFUSE, /* File.remark says what is in the way */
};

/* True if the restore itself makes the file @path anew. @list may be NULL. */
bool kept_plan_remakes(const Kept__List *list, const char *path);

struct kept_restore {
	Kept__List *list;
	int tree;        /* the home node's "/" */
	bool rolls_back; /* --roll-back */
	bool overwrites; /* --overwrite */
	bool original_runs;
	bool keeps_output; /* the job gets its KEPT_OUTPUT again */
	bool was_parked;   /* nothing on disk changes, */
	bool has_booted;   /* except that the volatile files come back after a reboot of home */
	/*
	 * Asks the write tracker whether the job alone has changed @files. If this is NULL, the
	 * plan rolls back only what the user has asked for.
	 */
	bool (*is_sole_author)(void *arg, const struct packer *files);
	/* Is called often during long work; may be NULL. A negative errno ends the work. */
	int (*pulse)(void *arg);
	void *arg;
};

/* Sets the restore's fields of each file (ckpt/kept.proto). Returns 0 or a negative errno. */
int kept_plan(const struct kept_restore *restore);
/*
 * Compares the regular file @f with the one that kept_look_up() has @found. Returns an enum
 * kept_state or a negative errno.
 */
int kept_compare(const struct kept_restore *restore, const Kept__File *f, int found,
		 const struct stat *st);
/* If @f is gone, returns a name under which it is still there and in use; or NULL. */
const Kept__File *kept_find_other_name(const Kept__List *list, const Kept__File *f);

int kept_pulse(const struct kept_restore *restore);
/* False if another user may have planted what has the name of @f now. */
bool kept_is_trusted_owner(const Kept__File *f, uid_t owner);

#endif
