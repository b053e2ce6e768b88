/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guest's requests to the witness; see later_writes.h. */
#include "job/guest/move/later_writes.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/locks/descriptor_locks.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "common/witness/request.h"
#include "job/guest/inspector.h"
#include "job/guest/move/move.h"

#define ANSWER_SECONDS 20.0
#define FLUSH_SECONDS 2.0
#define LOOK_SECONDS 0.002
#define ARRIVE_MS 2000
#define REWIND_MS (30 * 60 * 1000) /* it copies what the job has appended */
#define RESTART_TRIES 100
#define RESTART_USEC 100000

struct question {
	enum witness_kind kind;
	uint32_t flags;
	pid_t deputy;
	uint8_t checkpoint[CHECKPOINT_ID_SIZE];
};

static struct {
	enum { LATER_IDLE, LATER_WATCHED, LATER_MARKED, LATER_UNSEEN } state;
	struct question question;
	struct packer further; /* files of a restore, for WITNESS_LIST */
	struct inspector inspector;
	ev_timer flush;
	ev_tstamp flush_until;
	void (*done)(struct guest *g);
} later;

static struct {
	bool is_on;
	struct err *list;
	size_t count;
} held_warnings;

/* ------------------------------------------------------------------ in a child */

static void add_name(struct witness_request *m, struct holding *h, struct witness_file f)
{
	f.path = holding_name(h);
	if (f.path && *f.path == '/' && !holding_is(h, "/dev/") && !holding_is(h, "/proc/"))
		witness_add_file(m, &f);
}

static int add_descriptor(const struct job_copy *c, struct witness_request *m, struct holding *h)
{
	struct witness_file f = {.use = WITNESS_APPENDS};
	const char *info;
	struct statx st;
	uint64_t flags;
	int copy;

	if (!holding_stat(h, &st) || !S_ISREG(st.stx_mode) || !(info = holding_info(h)))
		return 0;
	/* The tracker would open the file before the search for obstacles has refused the save. */
	if (m->kind == WITNESS_WATCH && descriptor_locks_has_write_lease(info))
		return -EBUSY;
	if (!(holding_access(h) & W_OK))
		return 0;
	f.offset = number_after(info, "pos:", 10);
	flags = number_after(info, "flags:", 8);
	if (!(flags & O_APPEND))
		f.use = flags & O_RDWR ? WITNESS_UPDATES : WITNESS_WRITES;
	add_name(m, h, f);
	if (m->kind != WITNESS_MARK || job_copy_is_at_home(c))
		return 0;
	/* In /mfs, a close waits until home has the writes that were answered early. */
	copy = tasks_copy_fd(h->pid, h->number);
	return copy < 0 || close(copy) < 0 ? -EIO : 0;
}

static int add_files(const struct job_copy *c, struct witness_request *m)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take(c->cgroup);
	int r = 0;

	for (struct holding *h = NULL;
	     r == 0 && snapshot_next(s, HOLDS_LINK | HOLDS_DESCRIPTOR, &h);) {
		if (h->kind == HOLDS_DESCRIPTOR)
			r = add_descriptor(c, m, h);
		else if (h->number == HELD_CWD)
			add_name(m, h, (struct witness_file){.use = WITNESS_WORKS_IN});
	}
	return r < 0 ? r : snapshot_error(s);
}

/* Returns -ENOTTY if the request has certainly ended without a reply. */
static int send_request(const struct job_copy *c, struct witness_request *m)
{
	_cleanup_fd_ int tree = -1;
	char buf[JOB_TREE_MAX];

	if (!job_copy_is_at_home(c)) {
		tree = open(job_copy_find_tree(c, buf), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (tree < 0)
			return -ENOTTY;
		return witness_ask(tree, m, &later.further);
	}
	m->pid = c->init;
	for (int tries = 0; witness_ask(-1, m, &later.further) < 0; tries++) {
		if (m->kind != WITNESS_REWIND || later.state != LATER_MARKED ||
		    tries == RESTART_TRIES)
			return -ENOTTY;
		usleep(RESTART_USEC);
	}
	return 0;
}

static int ask(const struct job_copy *c, const void *question, void *ret)
{
	const struct question *q = question;
	struct witness_request *m = ret;
	int r;

	*m = (struct witness_request){
		.kind = q->kind,
		.flags = q->flags,
		.job = c->job,
		.first_start_usec = c->spec->first_start_usec,
		.uid = c->spec->uid,
		.gid = c->spec->gid,
		.deputy = q->deputy,
	};
	memcpy(m->checkpoint, q->checkpoint, sizeof(m->checkpoint));
	r = q->kind == WITNESS_ARRIVE ? 0 : add_files(c, m);
	return r < 0 ? r : send_request(c, m);
}

/* ------------------------------------------------------------------ saving */

static void on_answer(void *g, void *answer)
{
	const struct witness_request *m = answer;
	const bool marks = later.question.kind == WITNESS_MARK;

	if (!m || m->error)
		later.state = LATER_UNSEEN;
	else
		later.state = marks ? LATER_MARKED : LATER_WATCHED;
	if (marks)
		later.done(g);
}

static void ask_inspector(enum witness_kind kind)
{
	static const struct inspection inspection = {"mosix-witness", ask, sizeof(struct question),
						     sizeof(struct witness_request),
						     INSPECTOR_IS_ROOT};

	later.question.kind = kind;
	inspector_ask(&later.inspector, &inspection, &later.question, ANSWER_SECONDS, on_answer);
}

void later_writes_watch(struct guest *g, const Mosix__CheckpointRequest *order)
{
	_cleanup_(checkpoint_head_done) struct checkpoint_head head = {0};

	later_writes_stop();
	if (order->parking || !g->copy.spec->first_start_usec || g->copy.spec->parent ||
	    checkpoint_head_parse(&head, &order->head, order->path, NULL) < 0 ||
	    head.fields->id.len != CHECKPOINT_ID_SIZE)
		return;
	later.question = (struct question){.deputy = (pid_t)order->deputy_pid};
	memcpy(later.question.checkpoint, head.fields->id.data, CHECKPOINT_ID_SIZE);
	later.inspector = (struct inspector){.copy = &g->copy, .arg = g};
	ask_inspector(WITNESS_WATCH);
}

bool later_writes_is_busy(void)
{
	return inspector_is_busy(&later.inspector);
}

static int flush_files(const struct job_copy *c, const void *question, void *ret)
{
	struct witness_request unsent = {.kind = WITNESS_MARK};

	return add_files(c, &unsent);
}

static void on_flushed(void *g, void *answer)
{
	if (answer)
		later.done(g);
	else
		GUEST_STEP(g, FAILED, .text = "the writes of a child have not reached its home");
}

void later_writes_flush(struct guest *g, void (*done)(struct guest *g))
{
	static const struct inspection inspection = {"mosix-witness", flush_files, 0, 0,
						     INSPECTOR_IS_ROOT};

	if (!g->copy.spec->parent || !job_copy_is_saving(&g->copy) || g->copy.parking) {
		done(g);
		return;
	}
	later.done = done;
	later.inspector = (struct inspector){.copy = &g->copy, .arg = g};
	inspector_ask(&later.inspector, &inspection, NULL, ANSWER_SECONDS, on_flushed);
}

/* A restored job repeats the output that the deputy had not confirmed, so there must be none. */
static void on_flush_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	const struct guest *g = w->data;
	const bool is_flushed = streams_is_flushed(g->streams);

	if (!is_flushed && ev_time() < later.flush_until)
		return;
	ev_timer_stop(loop, w);
	later.question.flags = is_flushed ? 0 : WITNESS_UNSENT_OUTPUT;
	ask_inspector(WITNESS_MARK);
}

void later_writes_mark(struct guest *g, void (*done)(struct guest *g))
{
	if (later.state != LATER_WATCHED) {
		done(g);
		return;
	}
	later.done = done;
	later.flush_until = ev_time() + FLUSH_SECONDS;
	ev_timer_init(&later.flush, on_flush_timer, 0.0, LOOK_SECONDS);
	later.flush.data = g;
	ev_timer_start(event_loop, &later.flush);
}

void later_writes_stop(void)
{
	ev_timer_stop(event_loop, &later.flush);
	inspector_stop(&later.inspector);
	later.state = LATER_IDLE;
}

/* A mark that was not confirmed may have been made after the thaw. */
void later_writes_pack(struct packer *p)
{
	pack_blob(p, later.question.checkpoint,
		  later.state == LATER_MARKED ? CHECKPOINT_ID_SIZE : 0);
}

/* ------------------------------------------------------------------ restoring */

void later_writes_note_restore(const Mosix__CheckpointRequest *order)
{
	later.question = (struct question){
		.flags = (order->original_runs ? WITNESS_ORIGINAL_RUNS : 0) |
			 (order->died_with_home ? WITNESS_DIED_WITH_HOME : 0),
		.deputy = (pid_t)order->deputy_pid,
	};
	held_warnings.is_on = true;
}

void later_writes_warn(struct guest *g, const char *text)
{
	struct err line;

	err_set(&line, 0, "%s", text);
	if (!held_warnings.is_on ||
	    ARRAY_APPEND(held_warnings.list, ARRAY_NO_CAPACITY, held_warnings.count, line) < 0)
		move_warn_of_harm(g, text);
}

void later_writes_note_file(const struct engine_event *ev)
{
	pack_raw(&later.further, ev->data, ev->data_len);
}

void later_writes_release(struct guest *g)
{
	const size_t count = held_warnings.count;
	_cleanup_free_ struct err *list = held_warnings.list;

	memset(&held_warnings, 0, sizeof(held_warnings));
	free(later.further.data);
	later.further = (struct packer){0};
	for (size_t i = 0; i < count; i++)
		move_warn_of_harm(g, list[i].text);
}

void later_writes_unpack(struct unpacker *u)
{
	size_t len = 0;
	const uint8_t *id = u->len ? unpack_blob(u, CHECKPOINT_ID_SIZE, &len) : NULL;

	later.state = id && len == CHECKPOINT_ID_SIZE ? LATER_MARKED : LATER_UNSEEN;
	if (later.state == LATER_MARKED)
		memcpy(later.question.checkpoint, id, len);
}

struct call {
	const struct job_copy *copy;
	struct witness_request *reply; /* shared with the child */
};

static int run_call(void *arg)
{
	const struct call *call = arg;

	return ask(call->copy, &later.question, call->reply);
}

static int call_witness(const struct job_copy *c, enum witness_kind kind, int timeout_ms,
			struct witness_request *ret)
{
	const int flags = MAP_SHARED | MAP_ANONYMOUS;
	/* cppcheck-suppress invalidFunctionArg */
	struct call call = {c, mmap(NULL, sizeof(*ret), PROT_READ | PROT_WRITE, flags, -1, 0)};
	int r;

	if (call.reply == MAP_FAILED)
		return -ENOMEM;
	later.question.kind = kind;
	r = child_call("mosix-witness", run_call, &call, timeout_ms);
	*ret = *call.reply;
	munmap(call.reply, sizeof(*ret));
	return r;
}

static int rewind_job(struct guest *g, struct err *e)
{
	struct witness_request m = {0};
	struct unpacker lines;
	const char *line;
	int r;

	if (g->copy.spec->roll_back)
		later.question.flags |= WITNESS_ROLL_BACK;
	if (g->copy.spec->overwrite)
		later.question.flags |= WITNESS_OVERWRITE;
	r = call_witness(&g->copy, WITNESS_REWIND, REWIND_MS, &m);
	/* The warnings tell of changes that a refusal takes back. */
	if (r == 0 && m.error && m.len)
		held_warnings.count = 0;
	later_writes_release(g);
	if (r == -ENOTTY || (r == 0 && m.error && !m.len)) {
		if (!g->copy.spec->overwrite)
			return err_because(e, -EIO, CAUSE_FILES, WITNESS_IS_SILENT);
		move_warn_of_harm(g, "home cannot tell what the job has written since the "
				     "checkpoint, so nothing is cut; look for repeated output");
		return 0;
	}
	if (r < 0)
		return err_sys(e, r,
			       "cannot ask home what the job has written since the checkpoint");
	/* ESTALE: the witness was restarted, and has lost what this restore had told it. */
	for (lines = witness_data(&m); (line = witness_next_line(&lines));) {
		if (m.error == WITNESS_REFUSED)
			return err_because(e, -EIO, CAUSE_FILES, "%s", line);
		if (m.error)
			return err_because(e, -EIO,
					   m.error == ESTALE ? CAUSE_TRANSIENT : CAUSE_OTHER, "%s",
					   line);
		move_warn_of_harm(g, line);
	}
	return 0;
}

int later_writes_arrive(struct guest *g, struct err *e)
{
	const struct job_copy *c = &g->copy;
	struct witness_request m;

	if (!c->machine.move && !c->parking && !c->spec->parent && c->spec->first_start_usec)
		return rewind_job(g, e);
	if (job_copy_is_at_home(c) && witness_is_following(c->job))
		(void)call_witness(c, WITNESS_ARRIVE, ARRIVE_MS, &m);
	return 0;
}
