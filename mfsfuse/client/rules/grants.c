/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements grants.h. */
#include "mfsfuse/client/rules/grants.h"

#include <assert.h>
#include <sys/param.h>

#include "mfsfuse/client/rules/stamps.h"

#define NEVER UINT64_MAX

/* The recalls that end each grant. A file's MFS_RECALL_ATTR ends more here than at the server. */
static const uint64_t ended_by[GRANT_KINDS] = {
	[GRANT_CONTENTS] = MFS_RECALL_ATTR | MFS_RECALL_ALL,
	[GRANT_STAT] = MFS_RECALL_ATTR | MFS_RECALL_ALL,
	[GRANT_SEARCH] = MFS_RECALL_ALL,
	[GRANT_ALL_NAMES] = MFS_RECALL_ATTR | MFS_RECALL_ALL,
	[GRANT_WRITES] = MFS_RECALL_ATTR | MFS_RECALL_ALL,
	[GRANT_CACHED_FILE] = MFS_RECALL_ATTR | MFS_RECALL_ALL,
};

static void begin(struct grants *g, enum grant_kind kind, uint64_t until_ms)
{
	g->held[kind].term = g->term->number + 1;
	g->held[kind].until_ms = until_ms;
}

static void end(struct grants *g, enum grant_kind kind)
{
	g->held[kind].term = 0;
}

static bool covers(const struct grants *g, struct grant_reply r, uint64_t bits)
{
	return r.bits & bits && grants_are_current(g, r.age);
}

static bool has_version(const struct grants *g, const struct mfs_attr *a)
{
	return stamp_is_same_version(stamp_of(a), stamp_of(&g->attr));
}

/* ------------------------------------------------------------------ terms and recalls */

void grant_term_begin(struct grant_term *t, uint64_t age)
{
	t->is_on = true;
	t->min_age = age;
}

void grant_term_end(struct grant_term *t)
{
	t->is_on = false;
	t->number++;
}

void grants_init(struct grants *g, struct grant_term *t)
{
	*g = (struct grants){.term = t, .last_recall = t->unknown_recall};
}

/* A reply from before its last recall may make the inode known again. */
void grants_forget(struct grants *g)
{
	g->term->unknown_recall = MAX(g->term->unknown_recall, g->last_recall);
}

void grants_recall(struct grants *g, uint64_t what, uint64_t number)
{
	g->last_recall = number;
	for (enum grant_kind kind = 0; kind < GRANT_KINDS; kind++)
		if (what & ended_by[kind])
			end(g, kind);
}

void grant_term_recall_unknown(struct grant_term *t, uint64_t number)
{
	t->unknown_recall = number;
}

void grant_term_reset_recalls(struct grant_term *t)
{
	t->unknown_recall = 0;
}

void grants_reset_recalls(struct grants *g)
{
	g->last_recall = 0;
}

bool grants_are_current(const struct grants *g, uint64_t age)
{
	return g->term->is_on && age >= g->term->min_age && age >= g->last_recall;
}

bool grants_have_held(const struct grants *g, enum grant_kind kind)
{
	return g->held[kind].term;
}

bool grants_hold(const struct grants *g, enum grant_kind kind)
{
	return g->held[kind].term == g->term->number + 1;
}

bool grants_hold_now(const struct grants *g, enum grant_kind kind, struct grant_clock clock)
{
	return grants_hold(g, kind) && clock.now_ms < g->held[kind].until_ms;
}

/* ------------------------------------------------------------------ directories */

void grant_term_count_change(struct grant_term *t, bool begins)
{
	assert(begins || t->dir_changes_in_flight);
	t->dir_changes++;
	if (begins)
		t->dir_changes_in_flight++;
	else
		t->dir_changes_in_flight--;
}

void grants_note_dir_change(struct grants *dir)
{
	end(dir, GRANT_CONTENTS);
	dir->dir_changes = dir->term->dir_changes;
}

bool grants_cover_dir_attr(const struct grants *dir, struct grant_reply r)
{
	return covers(dir, r, MFS_GRANT_ATTR);
}

/* The kernel revalidates a name without the directory's lock. */
enum name_grant grants_cover_name(const struct grants *dir, struct grant_reply r, bool is_lookup)
{
	if (is_lookup && dir->dir_changes > r.dir_changes)
		return NAME_FOR_NOBODY;
	if (!covers(dir, r, MFS_GRANT_NAME | MFS_GRANT_OWN))
		return NAME_FOR_NOBODY;
	return r.bits & MFS_GRANT_OWN ? NAME_FOR_CALLER : NAME_FOR_ALL;
}

bool grants_cover_rename(const struct grants *from, const struct grants *to, struct grant_reply r,
			 uint64_t to_bits)
{
	const uint64_t bits = r.bits & (MFS_GRANT_NAME | MFS_GRANT_OWN);

	return covers(from, r, bits) && to_bits & bits && grants_are_current(to, r.age);
}

bool grants_keep_listing(const struct grants *dir, struct grant_reply r, uint64_t term)
{
	return term == dir->term->number && r.dir_changes >= dir->dir_changes &&
	       r.age >= dir->last_recall;
}

struct grant_reply grant_reply_of_entry(struct grant_reply listing, enum mfs_listed_kind kind)
{
	listing.bits = kind == MFS_LISTED_STAT ? MFS_GRANT_STAT : 0;
	return listing;
}

bool grants_take_search(struct grants *dir, struct grant_reply r)
{
	if (!covers(dir, r, MFS_GRANT_NAME | MFS_GRANT_LIST))
		return false;
	begin(dir, GRANT_SEARCH, NEVER);
	dir->may_list = r.bits & MFS_GRANT_LIST;
	return true;
}

/* The changes of one directory run one at a time, so the reply to the last shows them all. */
bool grants_take_dir_attr(struct grants *dir, struct grant_reply r, const struct mfs_attr *a,
			  bool is_change)
{
	if (!grants_cover_dir_attr(dir, r) || dir->term->dir_changes_in_flight)
		return false;
	if (!is_change && r.dir_changes != dir->term->dir_changes)
		return false;
	dir->dir_grants += !grants_hold(dir, GRANT_CONTENTS);
	begin(dir, GRANT_CONTENTS, NEVER);
	dir->bits = r.bits;
	dir->attr = *a;
	return true;
}

bool grants_take_empty(struct grants *dir, struct grant_reply r)
{
	if (!covers(dir, r, MFS_GRANT_EMPTY))
		return false;
	begin(dir, GRANT_ALL_NAMES, NEVER);
	return true;
}

/* ------------------------------------------------------------------ attributes and contents */

static void begin_stat(struct grants *g, const struct mfs_attr *a)
{
	if (!grants_hold(g, GRANT_STAT)) {
		begin(g, GRANT_STAT, 0);
		g->leased_file = 0;
		g->renews_on_release = g->has_no_xattrs = false;
	}
	g->attr = *a;
}

bool grants_take_stat(struct grants *g, struct grant_reply r, const struct mfs_attr *a,
		      struct grant_clock clock)
{
	const uint64_t until_ms = r.asked_ms + clock.stat_ms;

	/* No recall ends an expired grant, and its attributes must not replace those of another. */
	if (!covers(g, r, MFS_GRANT_STAT) || clock.now_ms >= until_ms)
		return false;
	begin_stat(g, a);
	g->held[GRANT_STAT].until_ms = until_ms;
	g->has_no_xattrs = a->flags & MFS_ATTR_NO_XATTRS;
	return true;
}

void grants_count_open(struct grants *g)
{
	g->opens++;
}

/* The versions differ if a process at home has just written, and the recall is on its way. */
bool grants_note_opened(struct grants *g, struct grant_reply r, const struct mfs_attr *a,
			uint64_t file)
{
	const bool is_leased = covers(g, r, MFS_GRANT_FILE | MFS_GRANT_WHILE_OPEN) ||
			       (grants_hold(g, GRANT_STAT) && g->leased_file);
	bool drops = grants_have_held(g, GRANT_STAT) && (!is_leased || !has_version(g, a));

	if (grants_hold(g, GRANT_CONTENTS) && grants_are_unleased(g) && !has_version(g, a)) {
		end(g, GRANT_CONTENTS);
		drops = true;
	}
	if (drops)
		end(g, GRANT_STAT);
	if (covers(g, r, MFS_GRANT_WHILE_OPEN)) {
		begin_stat(g, a);
		g->leased_file = file;
		g->renews_on_release = r.bits & MFS_GRANT_STAT;
	}
	return drops;
}

bool grants_note_closed(struct grants *g, uint64_t file, struct grant_clock clock)
{
	assert(g->opens);
	g->opens--;
	if (!grants_have_held(g, GRANT_STAT) || g->leased_file != file)
		return false;
	g->leased_file = 0;
	g->held[GRANT_STAT].until_ms = clock.now_ms + clock.stat_ms;
	if (g->renews_on_release && !g->opens)
		return false;
	end(g, GRANT_STAT);
	return true;
}

bool grants_take_contents(struct grants *g, struct grant_reply r, const struct mfs_attr *a)
{
	if (!covers(g, r, MFS_GRANT_FILE))
		return false;
	begin(g, GRANT_CONTENTS, NEVER);
	g->bits = r.bits;
	g->attr = *a;
	return true;
}

/*
 * The kernel judges its pages by the attributes, and their recall comes only after a write. So
 * those of an open file need a lease.
 */
uint64_t grants_attr_ms(const struct grants *g, struct grant_clock clock)
{
	if (grants_hold(g, GRANT_CONTENTS))
		return GRANT_CONTENTS_MS;
	if (grants_hold(g, GRANT_STAT) && g->leased_file)
		return clock.stat_ms;
	if (g->opens || !grants_hold_now(g, GRANT_STAT, clock))
		return 0;
	return g->held[GRANT_STAT].until_ms - clock.now_ms;
}

bool grants_are_unleased(const struct grants *g)
{
	return g->bits & MFS_GRANT_UNLEASED;
}

bool grants_rule_out_acl(const struct grants *g, bool is_dir)
{
	if (!is_dir)
		return grants_hold(g, GRANT_CONTENTS) && !(g->bits & MFS_GRANT_PRIVATE);
	return grants_hold(g, GRANT_SEARCH) ||
	       (grants_hold(g, GRANT_CONTENTS) && g->bits & MFS_GRANT_NO_ACL);
}

bool grants_rule_out_xattrs(const struct grants *g, struct grant_clock clock)
{
	return grants_hold_now(g, GRANT_STAT, clock) && g->has_no_xattrs;
}

bool grants_rule_out_capabilities(const struct grants *g, struct grant_clock clock)
{
	return grants_hold(g, GRANT_CONTENTS) || grants_hold_now(g, GRANT_CACHED_FILE, clock);
}

/* ------------------------------------------------------------------ writing */

void grants_take_writes(struct grants *g, struct grant_reply r, uint64_t file)
{
	if (covers(g, r, MFS_GRANT_WRITES)) {
		begin(g, GRANT_WRITES, NEVER);
		g->writing_file = file;
	} else if (g->writing_file == file) {
		end(g, GRANT_WRITES);
	}
}

bool grants_allow_early_write(const struct grants *g, uint64_t file)
{
	return grants_hold(g, GRANT_WRITES) && g->writing_file == file;
}

/* A later reply only prolongs it. */
bool grants_take_cached_file(struct grants *g, struct grant_reply r, struct grant_clock clock)
{
	uint64_t *until_ms = &g->held[GRANT_CACHED_FILE].until_ms;

	if (!covers(g, r, MFS_GRANT_MIRROR))
		return false;
	if (g->own_changes)
		*until_ms = MAX(*until_ms, r.asked_ms + clock.brief_ms);
	else
		begin(g, GRANT_CACHED_FILE, r.asked_ms + clock.brief_ms);
	return true;
}

void grants_end_cached_file(struct grants *g)
{
	end(g, GRANT_CACHED_FILE);
	g->own_changes = NULL;
}
