/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One search of movable_find(). A test asks whether the search wants its kind of resource, and
 * reports what it finds. So the table in resources.c alone decides what counts.
 */
#ifndef MOSIX_CKPT_MOVABLE_LOOK_H
#define MOSIX_CKPT_MOVABLE_LOOK_H

#include "ckpt/movable/movable.h"
#include "ckpt/state/own_terminals.h"
#include "common/system/mountinfo.h"

#define LOOK_NAMESPACES 8

struct look {
	const struct movable_job *job;
	struct snapshot *snapshot;
	enum resource_verdict verdict;
	struct movable *result;
	bool has_lost_reason; /* for lack of memory */
	struct held_ends terminals;

	/* Facts about the job's init, which only a search for REFUSES reads. */
	unsigned int pid_depth; /* of its pid namespace below ours */
	ino_t namespaces[LOOK_NAMESPACES];
	bool has_own_network; /* TCP and UDP sockets then move in any state */
	struct mount_table mounts;
};

bool look_wants(const struct look *l, enum resource kind);
/* True if it wants one of the kinds from @first to @last. */
bool look_wants_any(const struct look *l, enum resource first, enum resource last);
/* True if further findings would not count. */
bool look_is_done(const struct look *l);

/*
 * These add a reason if the search wants it, and if the process that it names is still there. @h
 * and @detail may be NULL, and @pid 0, unless the row's message needs them.
 */
void look_report(struct look *l, enum resource kind, struct holding *h, const char *detail);
void look_report_process(struct look *l, enum resource kind, pid_t pid, const char *detail);
/* Drops all reasons of @m. */
void look_clear(struct movable *m);

/* False if the file with this @name lies on a mount of the job's node, or on one of its own. */
bool look_is_of_home(const struct look *l, const char *name);
/* Returns holding_name(), or words that can stand for it in a sentence. */
const char *look_name(struct holding *h);
/*
 * Returns the depth of the pid namespace of the process with this /proc/PID/status. *@ret_pid gets
 * its pid at the depth @at, or its innermost pid if it has none there.
 */
unsigned int look_pid_depth(const char *status, unsigned int at, pid_t *ret_pid);

#endif
