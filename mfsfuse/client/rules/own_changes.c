/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements own_changes.h. */
#include "mfsfuse/client/rules/own_changes.h"

#include <assert.h>
#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#include "mfsfuse/client/rules/stamps.h"

static struct own_changes *valid_state(const struct grants *g, struct grant_clock clock)
{
	return grants_hold_now(g, GRANT_CACHED_FILE, clock) ? g->own_changes : NULL;
}

/* ------------------------------------------------------------------ events */

bool own_changes_begin(struct grants *g, struct own_changes *state, struct grant_reply r,
		       const struct mfs_attr *a, uint64_t job, struct grant_clock clock)
{
	assert(!g->own_changes);
	if (!grants_take_cached_file(g, r, clock))
		return false;
	*state = (struct own_changes){.version = 1,
				      .owner = grant_reply_is_sole(r) ? job : 0,
				      .is_on_exec_mount = r.bits & MFS_GRANT_EXEC,
				      .has_size = a->size == 0,
				      .attr = *a};
	g->own_changes = state;
	return true;
}

/* Counts a change that begins (1) or ends (-1). */
static void count_change(struct own_changes *s, const struct own_call *c, int step)
{
	s->version++;
	s->changes += (unsigned int)step;
	if (c->is_append)
		s->appends += (unsigned int)step;
	if (c->sets_mode)
		s->mode_changes += (unsigned int)step;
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
	count_change(s, c, 1);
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
	if (!grant_reply_is_sole(r))
		s->owner = 0;
	if (c->effect == OWN_LOOK)
		return s->changes || s->version != c->version ||
		       stamp_is_same_version(stamp_of(a), stamp_of(&s->attr));
	own_changes_note_ordered(g, c);
	count_change(s, c, -1);
	s->attr = *a;
	return s->changes || !s->has_size || s->size == a->size;
}

void own_changes_disown(struct grants *g)
{
	if (g->own_changes)
		g->own_changes->owner = 0;
}

/* ------------------------------------------------------------------ answers */

/* A reader of an own file has no lease, so its GETATTR must renew the grant in time. */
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

bool own_changes_are_of(const struct grants *g, uint64_t job, struct grant_clock clock)
{
	const struct own_changes *s = valid_state(g, clock);

	return s && job && s->owner == job && s->has_size;
}

bool own_changes_allow_access(const struct grants *g, uint32_t uid, int mask,
			      struct grant_clock clock)
{
	const struct own_changes *s = valid_state(g, clock);

	if (!s || !s->owner || s->attr.uid != uid || s->mode_changes)
		return false;
	return (s->is_on_exec_mount || !(mask & X_OK)) && ((int)(s->attr.mode >> 6) & mask) == mask;
}

bool own_changes_allow_open(const struct grants *g, uint64_t job, int flags,
			    struct grant_clock clock)
{
	const int mode = flags & O_ACCMODE;
	const int mask = (mode == O_WRONLY ? 0 : R_OK) | (mode == O_RDONLY ? 0 : W_OK) |
			 (flags & FMODE_EXEC ? X_OK : 0);

	return own_changes_are_of(g, job, clock) && (mask & W_OK || !(flags & O_TRUNC)) &&
	       own_changes_allow_access(g, g->own_changes->attr.uid, mask, clock);
}

/*
 * A restarted server gets the queued changes again, and must come to the same result. It could not
 * change a removed file, and would repeat an append whose bytes have been overwritten.
 */
bool own_changes_allow_early(const struct grants *g, const struct own_call *c, uint64_t job,
			     uint32_t uid, struct grant_clock clock)
{
	const struct own_changes *s = g->own_changes;

	if (!own_changes_are_of(g, job, clock) || s->attr.uid != uid)
		return false;
	if (!c)
		return !s->changes;
	return s->unordered && s->unordered == c->version && (c->is_append || !s->appends);
}
