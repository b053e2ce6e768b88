/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements own_changes.h. */
#include "mfsfuse/client/rules/own_changes.h"

#include <assert.h>
#include <sys/param.h>

#include "mfsfuse/client/rules/stamps.h"

static struct own_changes *valid_state(const struct grants *g, struct grant_clock clock)
{
	return grants_hold_now(g, GRANT_CACHED_FILE, clock) ? g->own_changes : NULL;
}

/* ------------------------------------------------------------------ events */

bool own_changes_begin(struct grants *g, struct own_changes *state, struct grant_reply r,
		       const struct mfs_attr *a, struct grant_clock clock)
{
	assert(!g->own_changes);
	if (!grants_take_cached_file(g, r, clock))
		return false;
	*state = (struct own_changes){.version = 1, .has_size = a->size == 0, .attr = *a};
	g->own_changes = state;
	return true;
}

static void follow_size(struct own_changes *s, struct own_call *c)
{
	if (!s->has_size)
		return;
	/* A restarted server looks there to see whether the append has run. */
	if (c->is_append)
		c->offset = s->size;
	if (c->sets_size)
		s->size = c->size;
	if (c->is_write && c->len)
		s->size = MAX(s->size, c->offset + c->len);
	s->has_size = s->size <= MFS_MIRROR_BYTES;
}

bool own_changes_note_call(struct grants *g, struct own_call *c, struct grant_clock clock)
{
	struct own_changes *s = valid_state(g, clock);

	c->version = s ? s->version : 0;
	if (!s || c->effect == OWN_UNKNOWN_CHANGE)
		return false;
	if (c->effect == OWN_LOOK)
		return true;
	if (s->unordered)
		return false;
	s->version++;
	s->changes++;
	s->unordered = c->version = s->version;
	follow_size(s, c);
	return true;
}

void own_changes_note_ordered(struct grants *g, const struct own_call *c)
{
	if (g->own_changes && g->own_changes->unordered == c->version)
		g->own_changes->unordered = 0;
}

/* Attributes that we do not expect show another's change, whose recall is still on its way. */
bool own_changes_note_result(struct grants *g, const struct own_call *c, struct grant_reply r,
			     const struct mfs_attr *a, struct grant_clock clock)
{
	struct own_changes *s = g->own_changes;

	if (!a || !grants_take_cached_file(g, r, clock))
		return false;
	if (c->effect == OWN_LOOK)
		return s->changes || s->version != c->version ||
		       stamp_is_same_version(stamp_of(a), stamp_of(&s->attr));
	own_changes_note_ordered(g, c);
	s->version++;
	s->changes--;
	s->attr = *a;
	return s->changes || !s->has_size || s->size == a->size;
}

/* ------------------------------------------------------------------ answers */

/* The attributes expire early, so that a reader's GETATTR renews the grant in time. */
uint64_t own_changes_attr_ms(const struct grants *g, struct grant_clock clock)
{
	const uint64_t soon_ms = clock.now_ms + clock.brief_ms / 4;
	const uint64_t until_ms = g->held[GRANT_CACHED_FILE].until_ms;
	const struct own_changes *s = valid_state(g, clock);

	return s && !s->changes && soon_ms < until_ms ? until_ms - soon_ms : 0;
}

bool own_changes_allow_read(const struct grants *g, struct grant_clock clock)
{
	const struct own_changes *s = valid_state(g, clock);

	return s && s->has_size && !s->unordered;
}
