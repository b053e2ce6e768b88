/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Turns a server's grants and recalls into what mosix-mfs may answer without that server. These
 * rules have no I/O, clock or lock, and test/unit/mfs/grants/ runs them in every order of
 * events.
 *
 * A grant ends by a recall, with its *term*, or after a time. A term begins when the server has
 * heard that our caches are empty, and ends when the server is silent or gone. Replies and recalls
 * can cross. So the server numbers its recalls, and each reply has the number of the latest as its
 * *age*.
 *
 * Our own changes cause no recall. Those of a directory end the grant of its attributes, and void
 * each reply that overlaps them.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_RULES_GRANTS_H
#define MOSIX_MFSFUSE_CLIENT_RULES_GRANTS_H

#include <stdint.h>

#include "mfsfuse/wire/wire.h"

/* A peer's delegations as a whole. transport/peers.h names the locks. */
struct grant_term {
	bool is_on;
	uint64_t number;         /* counts the ends of terms */
	uint64_t min_age;        /* older replies belong to an earlier term */
	uint64_t unknown_recall; /* the last recall of an inode that is unknown now */
	uint64_t dir_changes;    /* counts starts and ends of our own changes of directories */
	unsigned int dir_changes_in_flight;
};

enum grant_kind {
	GRANT_CONTENTS,    /* a file's bytes or a directory's entries, and the attributes */
	GRANT_STAT,        /* only the attributes of a file or link */
	GRANT_SEARCH,      /* everybody may search the directory */
	GRANT_ALL_NAMES,   /* nobody else has added a name to it (cache/known_directories.h) */
	GRANT_WRITES,      /* the writes of one open file may be answered early */
	GRANT_CACHED_FILE, /* only we change the file (own_changes.h) */
	GRANT_KINDS,
};

/* The grants for one inode. Only the files of this folder change it. */
struct grants {
	struct grant_term *term;
	uint64_t last_recall;
	struct {
		uint64_t term; /* its number + 1; 0: recalled, or never granted */
		uint64_t until_ms;
	} held[GRANT_KINDS];
	struct mfs_attr attr; /* that GRANT_CONTENTS or GRANT_STAT covers */
	uint64_t bits;        /* that came with GRANT_CONTENTS: enum mfs_grant */
	unsigned int opens;   /* open files */

	uint64_t leased_file;   /* the open file for whose life GRANT_STAT lasts, or 0 */
	bool renews_on_release; /* and it begins anew afterwards */
	bool has_no_xattrs;
	uint64_t writing_file;           /* that has GRANT_WRITES */
	struct own_changes *own_changes; /* or NULL */

	bool may_list;        /* with GRANT_SEARCH: everybody may read the directory too */
	uint64_t dir_changes; /* the term's, at our last change of this directory */
	uint64_t dir_grants;  /* counts its new grants of GRANT_CONTENTS */
};

/* What a reply grants. The rules ignore all of it if a recall has overtaken it. */
struct grant_reply {
	uint64_t bits, age; /* enum mfs_grant; 0 without a reply */
	uint64_t asked_ms;
	uint64_t dir_changes; /* the term's, when the request was sent */
};

struct grant_clock {
	uint64_t now_ms;
	uint64_t stat_ms;  /* for which GRANT_STAT lasts */
	uint64_t brief_ms; /* the same for GRANT_CACHED_FILE */
};

#define GRANT_CONTENTS_MS 3600000u /* for which the kernel may cache what only a recall ends */

enum name_grant { NAME_FOR_NOBODY, NAME_FOR_CALLER, NAME_FOR_ALL };

/* ------------------------------------------------------------------ events */

/* @age is that of the reply to MFS_OP_DELEGATE. */
void grant_term_begin(struct grant_term *t, uint64_t age);
void grant_term_end(struct grant_term *t);
/* Call these when an inode becomes known, and when it is forgotten. */
void grants_init(struct grants *g, struct grant_term *t);
void grants_forget(struct grants *g);
/* @what is enum mfs_recall. */
void grants_recall(struct grants *g, uint64_t what, uint64_t number);
void grant_term_recall_unknown(struct grant_term *t, uint64_t number);
/* Call these for a server that has restarted, and so numbers its recalls anew. */
void grant_term_reset_recalls(struct grant_term *t);
void grants_reset_recalls(struct grants *g);

/* Counts an own change of directories that begins or ends. Follow it by the next for each. */
void grant_term_count_change(struct grant_term *t, bool begins);
void grants_note_dir_change(struct grants *dir);

void grants_count_open(struct grants *g);
/*
 * These two return true if the kernel must drop the attributes. The first is for the server's reply
 * to an open, before grants_take_contents(). The second must precede the release at the server.
 */
bool grants_note_opened(struct grants *g, struct grant_reply r, const struct mfs_attr *a,
			uint64_t file);
bool grants_note_closed(struct grants *g, uint64_t file, struct grant_clock clock);

/* ------------------------------------------------------------------ replies */

bool grants_are_current(const struct grants *g, uint64_t age);
/* True if the reply also has the attributes of the directory itself. */
bool grants_cover_dir_attr(const struct grants *dir, struct grant_reply r);
/* Says for whom the reply's name may be cached. A LOOKUP can overlap our changes; no other can. */
enum name_grant grants_cover_name(const struct grants *dir, struct grant_reply r, bool is_lookup);
/* True if the reply to a RENAME grants the new name, with @to_bits, as it does the old one. */
bool grants_cover_rename(const struct grants *from, const struct grants *to, struct grant_reply r,
			 uint64_t to_bits);
/* True if no recall or own change has touched the directory since a listing in that term. */
bool grants_keep_listing(const struct grants *dir, struct grant_reply r, uint64_t term);
/* Returns what a listing grants for one of its entries. */
struct grant_reply grant_reply_of_entry(struct grant_reply listing, enum mfs_listed_kind kind);

/* These store a grant, and return false if the reply has none that counts. */
bool grants_take_contents(struct grants *g, struct grant_reply r, const struct mfs_attr *a);
bool grants_take_stat(struct grants *g, struct grant_reply r, const struct mfs_attr *a,
		      struct grant_clock clock);
bool grants_take_search(struct grants *dir, struct grant_reply r);
/* @is_change says that the request has changed a directory. */
bool grants_take_dir_attr(struct grants *dir, struct grant_reply r, const struct mfs_attr *a,
			  bool is_change);
bool grants_take_empty(struct grants *dir, struct grant_reply r);
/* The reply to each CREATE or WRITE renews or ends this grant. */
void grants_take_writes(struct grants *g, struct grant_reply r, uint64_t file);
/* These two are for own_changes.c. */
bool grants_take_cached_file(struct grants *g, struct grant_reply r, struct grant_clock clock);
void grants_end_cached_file(struct grants *g);

/* ------------------------------------------------------------------ answers */

/* True if neither a recall nor the end of its term has ended the grant. Some also expire. */
bool grants_hold(const struct grants *g, enum grant_kind kind);
bool grants_hold_now(const struct grants *g, enum grant_kind kind, struct grant_clock clock);
/* The same as grants_hold(), but also if the term has ended. */
bool grants_have_held(const struct grants *g, enum grant_kind kind);
/* Returns for how long g->attr may be used and cached; 0 if the server must be asked. */
uint64_t grants_attr_ms(const struct grants *g, struct grant_clock clock);
/* True if the server does not keep the file, and so must hear of each open. */
bool grants_are_unleased(const struct grants *g);
bool grants_rule_out_acl(const struct grants *g, bool is_dir);
bool grants_rule_out_xattrs(const struct grants *g, struct grant_clock clock);
/* For a file. */
bool grants_rule_out_capabilities(const struct grants *g, struct grant_clock clock);
bool grants_allow_early_write(const struct grants *g, uint64_t file);

#endif
