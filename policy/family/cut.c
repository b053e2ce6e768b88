/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes a family through its cut, and limits each wait; see cut.h. */
#include "policy/family/cut.h"

#include <sys/param.h>

bool cut_is_fixed(const struct cut *c)
{
	return c->last >= CUT_HOLD_ROOT && c->last <= CUT_PUBLISH;
}

bool cut_is_closed(const struct cut *c)
{
	return c->last != CUT_RUN && c->last != CUT_PUBLISH;
}

/* A dump takes long, and its failures tend to last. */
static enum cut_action give_up(const struct cut *c)
{
	const bool has_dumped = cut_is_fixed(c) && c->last >= CUT_DUMP;

	return has_dumped || c->retries + 1 == CUT_ATTEMPTS ? CUT_FAIL : CUT_RETRY;
}

static enum cut_action gather(const struct cut *c, const struct cut_facts *f)
{
	const unsigned int *children = f->children;

	if (c->last == CUT_RETRY && f->now_ms < c->last_ms + CUT_PAUSE_MS)
		return CUT_WAIT;
	if (children[MEMBER_UNSETTLED] && children[MEMBER_DONE] &&
	    f->now_ms >= f->heard_ms + CUT_STILL_MS)
		return give_up(c);
	if (children[MEMBER_UNSETTLED] || f->root != MEMBER_IDLE)
		return CUT_WAIT;
	if (children[MEMBER_IDLE])
		return CUT_HOLD_CHILDREN;
	return children[MEMBER_BUSY] ? CUT_WAIT : CUT_HOLD_ROOT;
}

static enum cut_action decide(const struct cut *c, const struct cut_facts *f)
{
	static const enum cut_action after[] = {[CUT_HOLD_ROOT] = CUT_DUMP,
						[CUT_DUMP] = CUT_RUN,
						[CUT_RUN] = CUT_PUBLISH,
						[CUT_PUBLISH] = CUT_WAIT};
	const bool writes = c->last == CUT_DUMP || c->last == CUT_PUBLISH;

	if (f->children[MEMBER_FAILED] || f->root == MEMBER_FAILED)
		return give_up(c);
	if (f->now_ms >= MAX(f->heard_ms, c->last_ms) + (writes ? CUT_DISK_MS : CUT_SILENCE_MS))
		return CUT_FAIL;
	if (!cut_is_fixed(c))
		return gather(c, f);
	if (f->children[MEMBER_UNSETTLED] || f->children[MEMBER_IDLE])
		return give_up(c);
	return f->children[MEMBER_BUSY] || f->root != MEMBER_DONE ? CUT_WAIT : after[c->last];
}

enum cut_action cut_next(struct cut *c, const struct cut_facts *f)
{
	const enum cut_action action = decide(c, f);

	if (action != CUT_WAIT) {
		c->last = action;
		c->last_ms = f->now_ms;
		c->retries += action == CUT_RETRY;
	}
	return action;
}
