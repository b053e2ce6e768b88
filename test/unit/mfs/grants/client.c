/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The model of mosix-mfs: it hands each event to the product's rules as mfsfuse/client/cache/ does,
 * and compares all that they allow with the truth. See world.h.
 */
#include <fcntl.h>
#include <unistd.h>

#include "mfsfuse/client/rules/rights.h"
#include "test/unit/mfs/grants/world.h"

static struct client *const self = &w.client;
static struct grants *const grants = &w.client.grants;

static struct grant_clock read_clock(void)
{
	return (struct grant_clock){w.now, GRANT_TICKS, GRANT_TICKS};
}

static bool has_call(enum request request, int file)
{
	for (int n = 0; n < CALLS_MAX; n++)
		if (w.calls[n].request == request && (!file || w.calls[n].file == file))
			return true;
	return false;
}

/* Returns a bit for each early change that the server has not run yet. */
static uint8_t find_early_changes(void)
{
	unsigned int slots = 0;

	for (int n = 0; n < CALLS_MAX; n++)
		if (w.calls[n].is_early && !w.calls[n].is_served)
			slots |= 1u << n;
	return (uint8_t)slots;
}

/* Returns NULL if there is no free slot. */
static struct model_call *send_call(enum request request, int file)
{
	for (struct model_call *c = w.calls; c < w.calls + CALLS_MAX; c++) {
		if (c->request)
			continue;
		c->request = (uint8_t)request;
		c->file = (uint8_t)file;
		c->follows = request == DELEGATE ? 0 : find_early_changes();
		for (int n = 0; n < CALLS_MAX && request != DELEGATE; n++)
			c->reply_follows |= (uint8_t)(w.calls[n].is_early << n);
		c->reply.asked_ms = w.now;
		c->reply.dir_changes = self->term.dir_changes;
		return c;
	}
	return NULL;
}

static struct model_call *send_request(enum scene scene, enum request request, int file)
{
	if (w.scene != scene || !w.left.requests)
		return NULL;
	w.left.requests--;
	return send_call(request, file);
}

static void end_cached_file(void)
{
	grants_end_cached_file(grants);
	self->own_changes = (struct own_changes){0};
}

static void drop_kernel_attr(void)
{
	self->kernel.version = self->kernel.until = 0;
}

/* Returns for how long the attributes may be used. */
static uint64_t find_attr(const struct mfs_attr **ret)
{
	const uint64_t ms = grants_attr_ms(grants, read_clock());

	*ret = ms ? &grants->attr : &self->own_changes.attr;
	return ms ? ms : own_changes_attr_ms(grants, read_clock());
}

/* ------------------------------------------------------------------ programs */

static void follow_own_call(struct model_call *c, struct own_call own)
{
	c->own = own;
	c->renews = own_changes_note_call(grants, &c->own, read_clock());
	if (!c->renews)
		end_cached_file();
}

static bool program_stats(int unused)
{
	struct model_call *c = send_request(w.scene, GETATTR, 0);

	if (c && w.scene == SCENE_WRITER)
		follow_own_call(c, (struct own_call){.effect = OWN_LOOK});
	return c;
}

static bool kernel_caches_attr(int unused)
{
	const struct mfs_attr *a;
	const uint64_t ms = w.scene == SCENE_READER && self->knows_inode ? find_attr(&a) : 0;

	if (!ms)
		return false;
	self->kernel.version = (uint8_t)a->ctime;
	self->kernel.until = ms > GRANT_TICKS ? UINT8_MAX : (uint8_t)(w.now + ms);
	return true;
}

static bool is_unused(int file)
{
	return self->files[file] == CLOSED && !has_call(OPEN, file) && !has_call(RELEASE, file);
}

static bool program_opens(int file)
{
	if (w.scene != SCENE_READER || !self->knows_inode || !is_unused(file))
		return false;
	if (!rights_allow_open(grants, false, OWNER, O_RDONLY, read_clock()))
		return send_request(SCENE_READER, OPEN, file);
	grants_count_open(grants);
	self->files[file] = OPEN_HERE;
	return true;
}

static bool program_closes(int file)
{
	const bool is_at_home = self->files[file] == OPEN_AT_HOME;

	if (w.scene != SCENE_READER || self->files[file] == CLOSED)
		return false;
	self->files[file] = CLOSED;
	if (grants_note_closed(grants, (uint64_t)file, read_clock()))
		drop_kernel_attr();
	return !is_at_home || send_call(RELEASE, file);
}

/* A call about the inode has a reference to it, but a lookup has none. */
static bool kernel_forgets(int unused)
{
	if (w.scene != SCENE_READER || !self->knows_inode || !is_unused(1) || !is_unused(2))
		return false;
	grants_forget(grants);
	*grants = (struct grants){0};
	self->knows_inode = false;
	drop_kernel_attr();
	return true;
}

static bool program_writes(int is_early)
{
	struct model_call *c = send_request(SCENE_WRITER, WRITE, 1);

	if (!c)
		return false;
	c->bytes = self->bytes = w.left.requests + 1;
	follow_own_call(c, (struct own_call){.effect = OWN_CHANGE, .is_write = true, .len = 1});
	if (!is_early)
		return true;
	if (!grants_allow_early_write(grants, 1))
		return false;
	c->is_early = true;
	own_changes_note_ordered(grants, &c->own);
	return true;
}

static bool program_chmods(int unused)
{
	struct model_call *c = send_request(SCENE_WRITER, CHMOD, 1);

	if (!c)
		return false;
	follow_own_call(c, (struct own_call){.effect = OWN_CHANGE});
	return true;
}

static bool program_looks_up(int unused)
{
	return send_request(SCENE_DIRECTORY, LOOKUP, 0);
}

/* The kernel holds the directory's lock meanwhile. */
static bool program_creates(int unused)
{
	if (has_call(CREATE, 0) || !send_request(SCENE_DIRECTORY, CREATE, 0))
		return false;
	grant_term_count_change(&self->term, true);
	grants_note_dir_change(grants);
	return true;
}

/* ------------------------------------------------------------------ replies and recalls */

static void take_for_reader(const struct model_call *c, const struct mfs_attr *a)
{
	if (!self->knows_inode)
		grants_init(grants, &self->term);
	self->knows_inode = true;
	if (c->request == GETATTR) {
		(void)grants_take_stat(grants, c->reply, a, read_clock());
		return;
	}
	self->files[c->file] = OPEN_AT_HOME;
	grants_count_open(grants);
	if (grants_note_opened(grants, c->reply, a, c->file))
		drop_kernel_attr();
	(void)grants_take_contents(grants, c->reply, a);
}

static void take_for_writer(const struct model_call *c, const struct mfs_attr *a)
{
	if (c->own.version && grants->own_changes &&
	    !own_changes_note_result(grants, &c->own, c->reply, a, read_clock()))
		end_cached_file();
	if (c->request == WRITE)
		grants_take_writes(grants, c->reply, c->file);
}

static void take_for_directory(const struct model_call *c, const struct mfs_attr *a)
{
	if (c->request == GETATTR) {
		(void)grants_take_dir_attr(grants, c->reply, a, false);
		return;
	}
	if (c->request == CREATE) {
		grant_term_count_change(&self->term, false);
		grants_note_dir_change(grants);
	}
	self->has_name =
		grants_cover_name(grants, c->reply, c->request == LOOKUP) != NAME_FOR_NOBODY;
	self->bytes = self->has_name ? c->seen.bytes : 0;
	if (self->has_name)
		(void)grants_take_search(grants, c->reply);
}

static bool reply_arrives(int slot)
{
	const struct model_call c = w.calls[slot];
	const struct mfs_attr a = attr_of(c.seen);
	const struct recall *recall = &w.server.recall;

	if (!c.is_served || c.reply_follows ||
	    (recall->what && !recall->has_arrived && c.reply.age >= recall->number))
		return false;
	w.calls[slot] = (struct model_call){0};
	for (int n = 0; n < CALLS_MAX; n++)
		w.calls[n].reply_follows &= (uint8_t)~(1u << slot);
	if (c.request == DELEGATE)
		grant_term_begin(&self->term, c.reply.age);
	else if (w.scene == SCENE_READER)
		take_for_reader(&c, &a);
	else if (w.scene == SCENE_WRITER)
		take_for_writer(&c, &a);
	else
		take_for_directory(&c, &a);
	if (c.request != GETATTR && c.request != OPEN && c.request != LOOKUP &&
	    c.seen.version > w.settled_version) {
		w.settled_version = c.seen.version;
		w.settled_bytes = c.seen.bytes;
	}
	return true;
}

static bool recall_arrives(int unused)
{
	struct recall *recall = &w.server.recall;

	if (!recall->what || recall->has_arrived)
		return false;
	recall->has_arrived = true;
	recall->follows = find_early_changes();
	if (!self->knows_inode) {
		grant_term_recall_unknown(&self->term, recall->number);
		return true;
	}
	grants_recall(grants, recall->what, recall->number);
	if (!grants_hold(grants, GRANT_CACHED_FILE))
		end_cached_file();
	self->has_name = false;
	drop_kernel_attr();
	return true;
}

/* ------------------------------------------------------------------ time and faults */

static bool time_passes(int unused)
{
	if (!w.left.ticks)
		return false;
	w.left.ticks--;
	w.now++;
	return true;
}

enum fault { SILENCE, BREAK, RESTART };

/* The client gives up sooner than the server. After mere silence, all messages still arrive. */
static bool fault_strikes(int fault)
{
	if (!w.left.faults)
		return false;
	w.left.faults--;
	grant_term_end(&self->term);
	self->has_name = false;
	drop_kernel_attr();
	if (fault != SILENCE)
		server_fences(fault == RESTART);
	if (fault == RESTART) {
		grant_term_reset_recalls(&self->term);
		grants_reset_recalls(grants);
	}
	return true;
}

static bool client_asks(int unused)
{
	return !self->term.is_on && !has_call(DELEGATE, 0) && send_call(DELEGATE, 0);
}

const struct event events[] = {
	{"the server runs call 0", server_serves, 0},
	{"the server runs call 1", server_serves, 1},
	{"the server runs call 2", server_serves, 2},
	{"the server runs call 3", server_serves, 3},
	{"the reply to call 0 arrives", reply_arrives, 0},
	{"the reply to call 1 arrives", reply_arrives, 1},
	{"the reply to call 2 arrives", reply_arrives, 2},
	{"the reply to call 3 arrives", reply_arrives, 3},
	{"the recall arrives", recall_arrives, 0},
	{"its acknowledgement arrives", server_gets_acknowledgement, 0},
	{"home writes", home_changes, HOME_WRITES},
	{"home changes the mode", home_changes, HOME_CHMODS},
	{"a program asks for the attributes", program_stats, 0},
	{"the kernel caches the attributes", kernel_caches_attr, 0},
	{"a program opens file 1", program_opens, 1},
	{"a program opens file 2", program_opens, 2},
	{"a program closes file 1", program_closes, 1},
	{"a program closes file 2", program_closes, 2},
	{"the kernel forgets the inode", kernel_forgets, 0},
	{"a program writes", program_writes, false},
	{"a program writes without waiting", program_writes, true},
	{"a program changes the mode", program_chmods, 0},
	{"a program looks a name up", program_looks_up, 0},
	{"a program creates that name", program_creates, 0},
	{"time passes", time_passes, 0},
	{"the server is silent", fault_strikes, SILENCE},
	{"the connection breaks", fault_strikes, BREAK},
	{"the server restarts", fault_strikes, RESTART},
	{"the client asks for delegations", client_asks, 0},
	{NULL, NULL, 0},
};

void world_begin(enum scene scene, struct budget budget)
{
	const struct grant_reply created = {.bits = MFS_GRANT_WRITES | MFS_GRANT_MIRROR, .age = 1};
	struct mfs_attr a;

	memset(&w, 0, sizeof(w));
	w.scene = scene;
	w.left = budget;
	w.server.is_delegating = self->knows_inode = true;
	grant_term_begin(&self->term, ++w.server.age);
	grants_init(grants, &self->term);
	if (scene != SCENE_WRITER)
		return;
	a = attr_of(w.server.truth);
	w.server.holds = (struct holds){.writes = true, .cached_until = GRANT_TICKS};
	grants_count_open(grants);
	grants_take_writes(grants, created, 1);
	(void)own_changes_begin(grants, &self->own_changes, created, &a, read_clock());
}

/* ------------------------------------------------------------------ the truth */

/* An open file must show a write at once: the kernel judges its pages by the attributes. */
static bool is_stale(int64_t version)
{
	if (w.scene == SCENE_READER && grants->opens)
		return version != w.server.truth.version;
	return version < w.settled_version || find_early_changes();
}

/* Returns the inode as it will be after the changes that have been answered early. */
static struct truth find_future(void)
{
	struct truth t = w.server.truth;

	for (uint8_t done = 0, all = find_early_changes(); done != all;) {
		for (int n = 0; n < CALLS_MAX; n++) {
			const struct model_call *c = &w.calls[n];

			if (!((all & ~done) >> n & 1) || c->follows & ~done)
				continue;
			done |= (uint8_t)(1u << n);
			t.bytes = c->bytes;
		}
	}
	return t;
}

static const char *check_reader(void)
{
	const struct truth *t = &w.server.truth;

	if (w.now < self->kernel.until && is_stale(self->kernel.version))
		return "the kernel has stale attributes";
	if (grants_hold(grants, GRANT_CONTENTS) && !w.server.holds.contents)
		return "pages are kept without a lease";
	if (t->is_private && rights_allow_open(grants, false, STRANGER, O_RDONLY, read_clock()))
		return "a stranger may open a private file";
	if (t->is_private && grants_rule_out_acl(grants, false))
		return "a private file counts as public";
	return NULL;
}

static const char *check_writer(void)
{
	const struct truth t = find_future();

	if (grants_allow_early_write(grants, 1) && !w.server.holds.writes)
		return "a write is answered early while others may use the file";
	if (own_changes_allow_read(grants, read_clock()) && w.now >= w.server.holds.cached_until)
		return "a file is cached while others may use it";
	if (own_changes_allow_read(grants, read_clock()) && self->bytes != t.bytes)
		return "a read gets wrong bytes";
	return NULL;
}

static const char *check_directory(void)
{
	const bool is_private = w.server.truth.is_private;

	if (self->has_name && self->bytes < w.settled_bytes)
		return "a stale name is cached";
	if (is_private && grants_hold(grants, GRANT_SEARCH))
		return "everybody may search a private directory";
	return NULL;
}

const char *find_wrong_answer(void)
{
	const bool is_dir = w.scene == SCENE_DIRECTORY;
	const struct mfs_attr *a;

	if (!self->knows_inode)
		return NULL;
	if (find_attr(&a) && is_stale(a->ctime))
		return "stale attributes are given out";
	if (w.server.truth.is_private &&
	    rights_allow_access(grants, is_dir, STRANGER, R_OK, read_clock()))
		return "access() lets a stranger read what is private";
	if (w.scene == SCENE_READER)
		return check_reader();
	return is_dir ? check_directory() : check_writer();
}
