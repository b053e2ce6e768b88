/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Walks the system trees (common/files/system_trees.h), and notes who besides root may change them.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SURVEY_FINDINGS_H
#define MOSIX_MFSFUSE_SERVER_SURVEY_FINDINGS_H

#include <stdint.h>

#include "common/files/system_trees.h"
#include "mfsfuse/server/changes/queue.h"

#define FINDINGS_WRITERS_MAX 64

/* Sets of trees only grow here. */
struct findings {
	uint32_t filled;                         /* the trees that have any entry */
	uint32_t unsealed;                       /* those that are sealed for nobody */
	uint32_t directories[SYSTEM_TREE_COUNT]; /* each counts for the innermost tree around it */
	uint32_t writer_count;
	struct tree_writer {
		uint32_t trees, id;
		bool is_group;
	} writers[FINDINGS_WRITERS_MAX];
};

/* Gives up the trees around @path. The log gives the @reason, of which the path is the subject. */
void findings_unseal(struct findings *f, const char *path, const char *reason);
/*
 * Examines @name in @dir, whose path is @dir_path. Unless @changes is NULL, also
 * examines all that lies below, and marks each directory before it reads it.
 */
void findings_add(struct findings *f, int dir, const char *dir_path, const char *name,
		  struct change_queue *changes);
/* Marks @dir for the events that can give somebody a right in it. */
bool findings_watch(struct change_queue *changes, int dir);

#endif
