/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How mosix-store names, publishes and expires checkpoints in their directory, and chooses the base
 * for the next one. A single checkpoint is the file NAME. A series is NAME.1, NAME.2, …, and NAME
 * is a symbolic link to the newest one. A checkpoint gets its name only when it is complete and on
 * disk, and may replace only another checkpoint. A series removes only the files that it has
 * written under their present names, for this job or for one from which it was restored.
 *
 * A shelf, NAME.files-ID, holds programs and inputs for all members that need them. It is removed
 * with the last of these.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_SERIES_H
#define MOSIX_CKPT_CHECKPOINT_SERIES_H

#include <limits.h>
#include <stdint.h>

#include "ckpt/checkpoint/file.h"

#define SERIES_NUMBERS 32

struct series {
	int dir;
	const char *name;
	struct checkpoint_keys keys;
	uint64_t numbers[SERIES_NUMBERS]; /* the new member gets the first free one; or zeroes */
};

struct series_name {
	char s[NAME_MAX + 1];
};

/* Finds the directory of @path in the home node's tree. @path and @keys must outlive the series. */
int series_open(struct series *ret, int tree, const char *path, struct checkpoint_keys keys,
		struct err *e);
void series_done(struct series *s);

/*
 * Opens the file NAME, or the file that the link NAME points to. If NAME belongs to another user,
 * prefers the newest member.
 */
int series_open_newest(const struct series *s, struct checkpoint_file *ret, struct err *e);
/* Opens the base for the job's next checkpoint. Returns false if that should be a complete one. */
bool series_open_base(const struct series *s, uint64_t job, struct checkpoint_file *ret);

/*
 * Fails if a new checkpoint would replace something other than a checkpoint. A series (@keep is not
 * 0) goes on without its link if another user has taken NAME.
 */
int series_check_name(const struct series *s, uint32_t keep, struct err *e);
/* Removes the job's unfinished files, and returns the name for a new one. */
struct series_name series_begin(const struct series *s, uint64_t job);
/* Chooses the numbers for the new file, and notes them in its @list. */
int series_choose_numbers(struct series *s, uint32_t keep, Kept__List *list, struct err *e);
/*
 * Gives the file @unfinished its final name. If @keep is not 0, the file joins the series, whose
 * last @keep members stay usable. It does so even if the call fails because of the link.
 */
int series_publish(const struct series *s, const char *unfinished, uint32_t keep, struct err *e);

/* Removes the shelves that no member needs. series_publish() does that too. */
void series_sweep_shelves(const struct series *s);
/* Returns the ID of an open shelf, which is never 0. */
uint64_t series_shelf_id(const struct checkpoint_file *shelf);
/* Makes @shelf the one with @id. It may be open already, and is closed after a failure. */
int series_open_shelf(const struct series *s, uint64_t id, struct checkpoint_file *shelf,
		      struct err *e);
int series_publish_shelf(const struct series *s, const char *unfinished, uint64_t id,
			 struct err *e);

#endif
