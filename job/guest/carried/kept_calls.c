/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copies a call's data between the job's memory and the lane; see kept_calls.h. */
#include "job/guest/carried/kept_calls.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <utlist.h>

#include "ckpt/files/stat_shim.h"
#include "ckpt/files/stat_shim_layout.h"
#include "ckpt/process/far_semaphore.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "job/container/descriptor_spec.h"
#include "job/guest/carried/trapped_calls.h"
#include "job/guest/event_loop.h"

#define COPY_MS 5000
#define COPIES_MAX (2 * LANE_PAYLOAD_MAX) /* bytes; further writes are copied piece by piece */
#define PAUSE_SECONDS 0.2
#define RESULT_MS 5000 /* for which a move waits until an interrupted call starts again */
/* No event says that a call would no longer wait, so we ask again after a part of its wait. */
#define RETRY_SHARE 8
#define RETRY_FIRST_SECONDS 0.001
#define RETRY_LAST_SECONDS 0.25

static const struct shape {
	uint16_t number;
	enum { NO_DATA, WRITES, WRITES_VECTOR, READS, READS_STAT } data;
} shapes[] = {
	{SYS_write, WRITES},         {SYS_pwrite64, WRITES},  {SYS_sendto, WRITES},
	{SYS_writev, WRITES_VECTOR}, {SYS_read, READS},       {SYS_pread64, READS},
	{SYS_recvfrom, READS},       {SYS_fstat, READS_STAT}, {SYS_lseek, NO_DATA},
	{SYS_ftruncate, NO_DATA},    {SYS_fsync, NO_DATA},    {SYS_fdatasync, NO_DATA},
	{SYS_flock, NO_DATA},
};

/* These stand for the question of a stat shim, which has met a stand-in by its path. */
static const struct shape seen_by_stat = {SYS_fstat, READS_STAT},
			  seen_by_statx = {SYS_statx, READS_STAT};

struct errand {
	struct carried *carried;
	struct held_call what;
	const struct shape *shape;
	ino_t namespace;
	int relayed_fd; /* the deputy's, or -1 */
	enum kept_call_state state;
	enum lane_forwarded outcome; /* of the last try */
	int64_t result;              /* likewise */
	ev_tstamp progressed_at, retries_at;
	ev_tstamp seen_at;  /* its thread was still in the call */
	bool is_resumed;    /* its output has not been compared since */
	struct fifo output; /* all that it is to write, unless limit_copies() has dropped it */
	size_t len, written;
	struct fifo answer; /* what it has read */
	struct errand *prev, *next;
};

/* This is shared with the child that fills it. */
struct output {
	const struct errand *errand;
	size_t skip, most; /* choose the bytes to copy */
	size_t len;
	uint8_t bytes[LANE_PAYLOAD_MAX];
};

static struct errand *errands;
static ev_tstamp paused_until;
static ev_timer retry;

static bool is_from_shim(const struct held_call *call)
{
	return call->args[0] == UINT64_MAX;
}

static const struct shape *shape_of(const struct held_call *call)
{
	if (is_from_shim(call))
		return call->number == SYS_statx ? &seen_by_statx : &seen_by_stat;
	for (size_t i = 0; i < ARRAY_SIZE(shapes); i++)
		if (shapes[i].number == call->number)
			return &shapes[i];
	return NULL;
}

bool kept_call_can_be_made(const struct held_call *call)
{
	const struct shape *s = shape_of(call);

	if (!s || ((s->data == WRITES || s->data == READS) && call->args[2] > LANE_PAYLOAD_MAX))
		return false;
	return (call->number != SYS_sendto && call->number != SYS_recvfrom) ||
	       (!call->args[4] && !(call->args[3] & MSG_WAITALL));
}

/* This and the next run in a child, because the job's memory may block. */
static int copy_out(void *output)
{
	struct output *o = output;
	const struct errand *e = o->errand;
	const bool is_vector = e->what.number == SYS_writev;
	const size_t count = is_vector ? (uint32_t)e->what.args[2] : 1;
	const int memory = held_call_open_memory(&e->what, e->namespace);
	uint64_t part[] = {e->what.args[1], e->what.args[2]}; /* as in a struct iovec */

	if (memory < 0 || count > IOV_MAX)
		return -EINVAL;
	for (size_t i = 0; i < count; i++) {
		size_t skip;

		if (is_vector && pread(memory, part, sizeof(part),
				       (off_t)(e->what.args[1] + i * sizeof(part))) != sizeof(part))
			return -EFAULT;
		skip = MIN(o->skip, part[1]);
		o->skip -= skip;
		part[0] += skip;
		part[1] = MIN(part[1] - skip, o->most - o->len);
		if (part[1] > sizeof(o->bytes) - o->len ||
		    pread(memory, o->bytes + o->len, part[1], (off_t)part[0]) != (ssize_t)part[1])
			return -EFAULT;
		o->len += part[1];
	}
	return 0;
}

static int copy_in(void *errand)
{
	const struct errand *e = errand;
	const uint64_t *a = e->what.args;
	const bool is_statx = e->what.number == SYS_statx;
	const size_t stat_size = is_statx ? sizeof(struct statx) : sizeof(struct stat);
	const size_t inode_at =
		is_statx ? offsetof(struct statx, stx_ino) : offsetof(struct stat, st_ino);
	const size_t room = e->shape->data == READS_STAT ? stat_size : a[2];

	return fd_pwrite_full(held_call_open_memory(&e->what, e->namespace), fifo_data(&e->answer),
			      MIN(e->answer.len, room),
			      is_from_shim(&e->what) ? a[2] - inode_at : a[1]);
}

/* Appends up to @most of the bytes that the call is to write. Returns false if it cannot. */
static bool read_output(const struct errand *e, size_t skip, size_t most, struct fifo *into)
{
	const struct shape *s = e->shape;
	struct output *o;
	bool is_read;

	if (s->data != WRITES && s->data != WRITES_VECTOR)
		return true;
	o = mmap(NULL, sizeof(*o), PROT_READ | PROT_WRITE,
		 /* cppcheck-suppress invalidFunctionArg ; there is no file */
		 MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (!o || o == MAP_FAILED)
		return false;
	o->errand = e;
	o->skip = skip;
	o->most = most;
	is_read = child_call("mosix-copy", copy_out, o, COPY_MS) == 0 &&
		  fifo_put(into, o->bytes, o->len, LANE_PAYLOAD_MAX) == 0;
	munmap(o, sizeof(*o));
	return is_read;
}

static size_t next_piece_bytes(const struct errand *e)
{
	const bool is_stream = e->written || e->outcome == LANE_FORWARDED_WAITS_FOR_ROOM;

	return MIN(e->len - e->written, is_stream ? LANE_OUTPUT_WINDOW : LANE_PAYLOAD_MAX);
}

/* No limit of the job counts our memory, and any number of its threads may wait in a write. */
static void limit_copies(struct errand *latest)
{
	const struct errand *e;
	size_t bytes = 0;

	DL_FOREACH (errands, e)
		bytes += e->output.len;
	if (bytes > COPIES_MAX)
		fifo_clear(&latest->output);
}

static void on_result(void *errand, uint32_t id, int32_t value, const struct socket_facts *unused)
{
	const ev_tstamp now = ev_now(event_loop);
	struct errand *e = errand;
	const size_t sent = next_piece_bytes(e);
	bool has_more;

	fifo_clear(&e->answer);
	e->answer = carried_take_payload(e->carried);
	e->result = -EIO;
	if (e->answer.len >= sizeof(e->result)) {
		memcpy(&e->result, e->answer.buf + e->answer.head, sizeof(e->result));
		fifo_drop(&e->answer, sizeof(e->result));
	}
	e->outcome = (enum lane_forwarded)value;
	e->retries_at = now;
	if (sent && e->result > 0) {
		e->written += MIN((size_t)e->result, sent);
		e->progressed_at = now;
	} else {
		e->retries_at += MIN(RETRY_FIRST_SECONDS + (now - e->progressed_at) / RETRY_SHARE,
				     RETRY_LAST_SECONDS);
	}
	has_more = e->result == (int64_t)sent && e->written < e->len;
	e->state =
		has_more || value == LANE_FORWARDED_WAITS || value == LANE_FORWARDED_WAITS_FOR_ROOM
			? KEPT_CALL_UNMADE
			: KEPT_CALL_DONE;
	limit_copies(e);
}

static const struct carried_entry *find_entry(const struct carried *c, const struct held_call *call)
{
	const struct held_fd_name name = held_call_fd_name(call, call->args[0]);
	const struct carried_entry *shared = carried_find_socket(c, name.s);

	if (is_from_shim(call))
		return trapped_call_find_seen(c, call);
	if (shared)
		return shared->mode == CARRIED_SHARED ? shared : NULL;
	return trapped_call_find_kept(c, call);
}

/* The deputy would not obey it. */
static bool has_size_limit(pid_t tid)
{
	struct rlimit limits[RLIM_NLIMITS];

	return proc_limits(tid, limits) < 0 || limits[RLIMIT_FSIZE].rlim_cur != RLIM_INFINITY;
}

bool kept_call_spares_pull(struct carried *c, const struct held_call *call)
{
	const bool has_data = call->number == SYS_write || call->number == SYS_read;
	const struct carried_entry *entry;

	if ((!has_data && call->number != SYS_lseek && !is_from_shim(call)) ||
	    !kept_call_can_be_made(call) || carried_find_wish(c))
		return false;
	entry = find_entry(c, call);
	if (!entry || !entry->is_regular || trapped_call_is_risky(call) ||
	    has_size_limit(call->tid))
		return false;
	carried_count_forwarded(c, has_data ? call->args[2] : 0);
	return true;
}

/* Returns false if the piece cannot be read. */
static bool send_piece(struct errand *e)
{
	_cleanup_(fifo_clear) struct fifo piece = {0};
	size_t len;

	if (!e->len && !read_output(e, 0, SIZE_MAX, &e->output))
		return false;
	e->len = MAX(e->len, e->output.len);
	len = next_piece_bytes(e);
	if (!len)
		return true;
	if (!e->output.len && (!read_output(e, e->written, len, &piece) || piece.len != len))
		return false;
	carried_send_payload(e->carried,
			     piece.len ? fifo_data(&piece) : fifo_data(&e->output) + e->written,
			     len);
	return true;
}

int kept_call_find_relayed(const Mosix__JobSpec *spec, const struct held_call *call)
{
	const uint64_t fd = call->args[1] ^ (KEY_OF_KEPT | KEY_OF_RELAYED);
	struct job_stream stream;

	if (!stat_shim_serves(call->number) || !is_from_shim(call) || fd > INT_MAX)
		return -1;
	stream = descriptor_spec_stream_at(spec, (uint32_t)fd);
	return stream.kind.is_relayed ? stream.number : -1;
}

static void ask(struct errand *e)
{
	const uint64_t *a = e->what.args;
	const struct lane_forward f = {e->shape->number, {a[1], a[2], a[3]}};
	const struct carried_entry *entry = find_entry(e->carried, &e->what);

	e->retries_at = ev_now(event_loop) + RETRY_LAST_SECONDS;
	if ((!entry && e->relayed_fd < 0) || !send_piece(e)) {
		if (e->written)
			e->state = KEPT_CALL_DONE; /* another thread has closed or unmapped it */
		return;
	}
	e->state = KEPT_CALL_ASKED;
	carried_ask(e->carried,
		    (struct lane_record){LANE_FORWARD, entry ? entry->id : 0, e->relayed_fd, &f,
					 sizeof(f)},
		    on_result, e);
}

static struct errand *find(const struct held_call *call)
{
	struct errand *e;

	DL_FOREACH (errands, e)
		if (!memcmp(&e->what, call, sizeof(*call)))
			break;
	return e;
}

bool kept_call_resume(const struct held_call *call)
{
	struct errand *e = find(call);

	if (e)
		e->is_resumed = true;
	return e;
}

/* After a jump out of a signal handler, a new write may have the same arguments. */
static bool has_other_output(const struct errand *e)
{
	_cleanup_(fifo_clear) struct fifo now = {0};

	return e->output.len && read_output(e, 0, SIZE_MAX, &now) &&
	       (now.len != e->output.len ||
		memcmp(fifo_data(&now), fifo_data(&e->output), now.len) != 0);
}

static void forget(struct errand *e)
{
	DL_DELETE(errands, e);
	fifo_clear(&e->output);
	fifo_clear(&e->answer);
	free(e);
}

/* A killed thread never fetches its result. */
static void forget_abandoned(bool unmade_too)
{
	struct errand *e, *next;

	DL_FOREACH_SAFE (errands, e, next)
		if ((unmade_too && e->state == KEPT_CALL_UNMADE && !e->written) ||
		    (e->state != KEPT_CALL_ASKED && kill(e->what.tid, 0) < 0))
			forget(e);
}

/* One at a time, which bounds the data in the lane. */
static bool must_pause(void)
{
	const struct errand *asked;

	DL_SEARCH_SCALAR(errands, asked, state, KEPT_CALL_ASKED);
	return asked || ev_now(event_loop) < paused_until;
}

/* The kernel offers a signal for the whole process to its first thread. */
static bool has_signal(pid_t tid)
{
	_cleanup_free_ char *status = NULL;
	uint64_t pending;

	if (FAIL_POINT("kept/signal") < 0 || proc_read(tid, "status", &status) < 0)
		return false;
	pending = number_after(status, "\nSigPnd:", 16);
	if (number_after(status, "\nTgid:", 10) == (uint64_t)tid)
		pending |= number_after(status, "\nShdPnd:", 16);
	return pending & ~number_after(status, "\nSigBlk:", 16);
}

static int64_t conclude(struct errand *e)
{
	const struct shape *s = e->shape;
	const bool is_quiet =
		e->written || (s->number == SYS_sendto && e->what.args[3] & MSG_NOSIGNAL);

	if ((e->outcome == LANE_FORWARDED_BROKEN_PIPE || (e->result == -EPIPE && !is_quiet)) &&
	    tasks_namespace(e->what.tid, "pid") == e->namespace)
		(void)syscall(SYS_tkill, e->what.tid, SIGPIPE);
	if (e->written)
		return (int64_t)e->written;
	if (s->data >= READS && e->answer.len && child_call("mosix-copy", copy_in, e, COPY_MS) < 0)
		return -EFAULT;
	return e->result;
}

/* The loop advances all calls before it waits again. */
static void on_retry(struct ev_loop *loop, ev_timer *w, int revents)
{
}

static void wake_at(ev_tstamp time)
{
	const ev_tstamp seconds = time - ev_now(event_loop);

	if (ev_is_active(&retry) && ev_timer_remaining(event_loop, &retry) <= seconds)
		return;
	ev_timer_stop(event_loop, &retry);
	ev_timer_init(&retry, on_retry, seconds, 0);
	ev_timer_start(event_loop, &retry);
}

enum kept_call_state kept_call_advance(struct carried *c, const struct job_copy *copy,
				       const struct held_call *call, int64_t *ret_result)
{
	const struct shape *s = shape_of(call);
	struct errand *e = find(call);

	if (!s)
		return KEPT_CALL_UNMADE;
	if (e && e->is_resumed && e->state != KEPT_CALL_ASKED) {
		e->is_resumed = false;
		if (has_other_output(e))
			forget(steal_ptr(e));
	}
	if (!e) {
		forget_abandoned(false);
		if (must_pause() || !(e = malloc(sizeof(*e))))
			return KEPT_CALL_ASKED;
		*e = (struct errand){c,
				     *call,
				     s,
				     tasks_namespace(copy->init, "pid"),
				     kept_call_find_relayed(copy->spec, call),
				     .state = KEPT_CALL_UNMADE,
				     .progressed_at = ev_now(event_loop)};
		DL_APPEND(errands, e);
		ask(e);
	}
	e->seen_at = ev_now(event_loop);
	if (e->state == KEPT_CALL_UNMADE && has_signal(call->tid)) {
		e->state = KEPT_CALL_DONE;
		e->result = -FAR_AGAIN;
	} else if (e->state == KEPT_CALL_UNMADE && ev_now(event_loop) < e->retries_at) {
		wake_at(e->retries_at);
		return e->written ? KEPT_CALL_ASKED : KEPT_CALL_UNMADE;
	} else if (e->state == KEPT_CALL_UNMADE && !must_pause()) {
		ask(e);
	}
	if (e->state != KEPT_CALL_DONE)
		return KEPT_CALL_ASKED;
	*ret_result = conclude(e);
	forget(e);
	return KEPT_CALL_DONE;
}

/* Nothing tells a slow signal handler from one that has jumped out, so the user is told. */
static void forget_if_left(struct errand *e, struct daemon_connection *daemon)
{
	struct held_call now;

	if (held_call_of(e->what.tid, &now) && !memcmp(&now, &e->what, sizeof(now)))
		e->seen_at = ev_time();
	if (e->state == KEPT_CALL_ASKED ||
	    ev_time() < e->seen_at + TEST_NUMBER("kept/result-ms", RESULT_MS) / 1000.0)
		return;
	daemon_tell_user(
		daemon,
		"a signal handler has not returned to a call that the deputy has made on an "
		"inherited descriptor; if it still does, the call is made twice");
	forget(e);
}

bool kept_calls_let_go(struct daemon_connection *daemon)
{
	struct errand *e, *next;

	forget_abandoned(true);
	DL_FOREACH_SAFE (errands, e, next)
		forget_if_left(e, daemon);
	if (errands)
		paused_until = ev_time() + PAUSE_SECONDS;
	return !errands;
}
