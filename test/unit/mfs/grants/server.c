/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The model of mosix-mfsd: it grants, recalls, and lets home's programs wait; see world.h. */
#include <sys/stat.h>

#include "test/unit/mfs/grants/world.h"

struct mfs_attr attr_of(struct truth t)
{
	struct mfs_attr a = {.fh.kind = MFS_FH_HANDLE, .uid = OWNER, .ctime = t.version};

	if (w.scene == SCENE_DIRECTORY)
		a.mode = S_IFDIR | (t.is_private ? 0500 : 0755);
	else
		a.mode = S_IFREG | (t.is_private ? 0400 : 0644);
	if (w.scene == SCENE_WRITER && t.bytes)
		a.size = 1;
	a.flags = MFS_ATTR_NO_XATTRS;
	return a;
}

/* ------------------------------------------------------------------ requests */

static uint64_t grant_to_reader(const struct model_call *c)
{
	if (c->request == GETATTR) {
		w.server.holds.stat_until = w.now + GRANT_TICKS;
		return MFS_GRANT_STAT;
	}
	/* The first file gets the contents, and the second what it can. */
	if (c->file == 1) {
		w.server.holds.contents = true;
		return MFS_GRANT_FILE | (w.server.truth.is_private ? MFS_GRANT_PRIVATE : 0);
	}
	if (w.server.holds.leased_file)
		return 0;
	w.server.holds.leased_file = c->file;
	w.server.holds.renews_on_release = w.server.truth.version % 2 == 0;
	return MFS_GRANT_WHILE_OPEN | (w.server.holds.renews_on_release ? MFS_GRANT_STAT : 0);
}

static uint64_t grant_to_writer(const struct model_call *c)
{
	uint64_t bits = c->request == WRITE && w.server.holds.writes ? MFS_GRANT_WRITES : 0;

	if (!c->renews || w.now >= w.server.holds.cached_until)
		return bits;
	w.server.holds.cached_until = w.now + GRANT_TICKS;
	return bits | MFS_GRANT_MIRROR;
}

static uint64_t grant_in_directory(const struct model_call *c)
{
	if (c->request == GETATTR) {
		w.server.holds.contents = true;
		return MFS_GRANT_ATTR;
	}
	w.server.holds.search = true;
	return w.server.truth.is_private ? MFS_GRANT_OWN : MFS_GRANT_NAME;
}

static void grant(struct model_call *c)
{
	if (!w.server.is_delegating || w.server.recall.what || c->request == RELEASE)
		return;
	c->reply.age = w.server.age;
	if (w.scene == SCENE_READER)
		c->reply.bits = grant_to_reader(c);
	else if (w.scene == SCENE_WRITER)
		c->reply.bits = grant_to_writer(c);
	else
		c->reply.bits = grant_in_directory(c);
}

static void carry_out(const struct model_call *c)
{
	if (c->request == WRITE || c->request == CHMOD || c->request == CREATE)
		w.server.truth.version++;
	if (c->request == WRITE)
		w.server.truth.bytes = c->bytes;
	if (c->request == CREATE)
		w.server.truth.bytes++;
	if (c->request == CHMOD)
		w.server.truth.is_private = !w.server.truth.is_private;
	if (c->request == RELEASE && w.server.holds.leased_file == c->file) {
		w.server.holds.leased_file = 0;
		if (w.server.holds.renews_on_release)
			w.server.holds.stat_until = w.now + GRANT_TICKS;
	}
}

bool server_serves(int slot)
{
	struct model_call *c = &w.calls[slot];
	const uint8_t others = (uint8_t)~(1u << slot);

	if (!c->request || c->is_served || c->follows)
		return false;
	c->is_served = true;
	if (c->request == DELEGATE) {
		w.server.holds = (struct holds){0};
		w.server.is_delegating = true;
		c->reply.age = ++w.server.age;
		return true;
	}
	carry_out(c);
	c->seen = w.server.truth;
	grant(c);
	for (int n = 0; n < CALLS_MAX; n++)
		w.calls[n].follows &= others;
	w.server.recall.follows &= others;
	if (c->request == RELEASE)
		*c = (struct model_call){0};
	return true;
}

/* ------------------------------------------------------------------ home's programs */

static void change(enum home_change kind)
{
	w.server.truth.version++;
	if (kind == HOME_CHMODS)
		w.server.truth.is_private = !w.server.truth.is_private;
	else if (w.scene == SCENE_WRITER)
		w.server.truth.bytes = UINT8_MAX;
	else
		w.server.truth.bytes++;
}

static void settle(void)
{
	w.settled_version = w.server.truth.version;
	w.settled_bytes = w.server.truth.bytes;
}

static void recall(uint8_t what)
{
	w.server.recall = (struct recall){.what = what, .number = ++w.server.age};
}

static bool is_leased(void)
{
	return w.server.holds.contents || w.server.holds.leased_file || w.server.holds.writes ||
	       w.now < w.server.holds.cached_until;
}

/* Without a lease, the server hears of a write only afterwards. It counts once that is recalled. */
bool home_changes(int kind)
{
	const bool is_held =
		is_leased() || w.server.holds.search || w.now < w.server.holds.stat_until;

	if (!w.left.home_changes || w.server.recall.what)
		return false;
	w.left.home_changes--;
	if (!is_held) {
		change((enum home_change)kind);
		settle();
	} else if (kind == HOME_WRITES && w.scene == SCENE_READER && !is_leased()) {
		change(HOME_WRITES);
		recall(MFS_RECALL_ATTR);
	} else {
		const bool adds_name = w.scene == SCENE_DIRECTORY && kind == HOME_WRITES;

		recall(adds_name ? MFS_RECALL_ATTR | MFS_RECALL_NAME : MFS_RECALL_ALL);
		w.server.waiting = (uint8_t)kind;
	}
	return true;
}

static void end_recall(void)
{
	if (w.server.waiting)
		change((enum home_change)w.server.waiting);
	if (w.server.recall.what)
		settle();
	w.server.waiting = NO_CHANGE;
	w.server.recall = (struct recall){0};
}

bool server_gets_acknowledgement(int unused)
{
	if (!w.server.recall.has_arrived || w.server.recall.follows)
		return false;
	if (w.scene == SCENE_DIRECTORY && !(w.server.recall.what & MFS_RECALL_ALL))
		w.server.holds.contents = false;
	else
		w.server.holds = (struct holds){0};
	end_recall();
	return true;
}

/* Requests are sent again. A change runs only once, and its second reply grants nothing. */
void server_fences(bool restarts)
{
	end_recall();
	w.server.holds = (struct holds){0};
	w.server.is_delegating = false;
	if (restarts)
		w.server.age = 0;
	for (struct model_call *c = w.calls; c < w.calls + CALLS_MAX; c++) {
		c->reply.bits = c->reply.age = 0;
		if (c->request == DELEGATE)
			*c = (struct model_call){0};
		else if (c->request == GETATTR || c->request == LOOKUP || c->request == OPEN)
			c->is_served = false;
	}
}
