/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The rules for a *cached file*: one that a program here has just created (GRANT_CACHED_FILE). Its
 * attributes and, up to 1 MiB, its contents follow our own changes, also after the close, so that
 * reading them back needs no request. Every change still goes to the server.
 *
 * The grant ends if we cannot know the result: after an error, after a kind of change that we do
 * not follow, or if two changes are under way whose order is open.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_RULES_OWN_CHANGES_H
#define MOSIX_MFSFUSE_CLIENT_RULES_OWN_CHANGES_H

#include "mfsfuse/client/rules/grants.h"

struct own_changes {
	uint64_t version;     /* rises when a change begins or ends */
	unsigned int changes; /* calls under way; `attr` is valid without any */
	uint64_t unordered;   /* the version of the one that a later call could overtake, or 0 */
	bool has_size;        /* the file has never exceeded MFS_MIRROR_BYTES */
	uint64_t size;        /* after the changes under way */
	struct mfs_attr attr;
};

/* The server recalls the grant for any change that is not listed in cache/cached_files.c. */
enum own_effect { OWN_NO_EFFECT, OWN_LOOK, OWN_CHANGE, OWN_UNKNOWN_CHANGE };

/* What a call does to the file. */
struct own_call {
	enum own_effect effect;
	bool is_write, is_append, sets_size;
	uint64_t offset, len; /* of a write */
	uint64_t size;
	uint64_t version; /* the file's when the call was sent; 0: it was not cached */
};

/* Takes the grant from the reply to a CREATE. *@state is used until the grant ends. */
bool own_changes_begin(struct grants *g, struct own_changes *state, struct grant_reply r,
		       const struct mfs_attr *a, struct grant_clock clock);
/*
 * These two return false if the caller must call grants_end_cached_file(). The first is for a call
 * with an effect that is about to be sent, and gives an append its offset. The second is for its
 * result, while g->own_changes is set; @a is NULL if it has failed.
 */
bool own_changes_note_call(struct grants *g, struct own_call *c, struct grant_clock clock);
bool own_changes_note_result(struct grants *g, const struct own_call *c, struct grant_reply r,
			     const struct mfs_attr *a, struct grant_clock clock);
/* Notes that the change is answered early, so that the server runs later requests after it. */
void own_changes_note_ordered(struct grants *g, const struct own_call *c);

/* Returns for how long own_changes->attr may be used and cached, or 0. */
uint64_t own_changes_attr_ms(const struct grants *g, struct grant_clock clock);
/* True if the file has the bytes that our changes have given it. */
bool own_changes_allow_read(const struct grants *g, struct grant_clock clock);

#endif
