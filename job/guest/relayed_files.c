/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes the calls on relayed files to the deputy, one at a time; see relayed_files.h. */
#include "job/guest/relayed_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
#include <utlist.h>

#include "ckpt/process/pending_signals.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/system/held_call.h"
#include "common/system/proc.h"
#include "job/container/descriptor_spec.h"
#include "job/guest/event_loop.h"
#include "job/guest/fuse/relayed_mount.h"
#include "job/guest/inspector.h"

#define TICK_SECONDS 0.25
#define CALL_READ LINK_CALL_POLL /* which no file needs; a read takes the lane */
#define NO_END UINT64_MAX
#define MEASURE_SECONDS 5
#define SLEEP_TRIES 2000 /* a thread may not have gone to sleep yet when its request is here */
#define SLEEP_USEC 500
#define QUICK_TRIES 5 /* the same in the guest itself */
#define QUICK_USEC 10

/* The handle of an open file. */
enum opened { OPENED_SHARED, OPENED_TO_APPEND, OPENED_WITH_OFFSET };

struct request {
	uint64_t id; /* 0 once it is answered */
	pid_t tid;
	enum link_call call;
	unsigned int stream;
	uint64_t argument, second;
	uint64_t lane_mark; /* behind the job's earlier output to its connections */
	enum { REQUEST_NEW, REQUEST_MEASURED, REQUEST_PUT, REQUEST_SENT } state;
	struct request *prev, *next;
	size_t len;
	uint8_t data[];
};

struct file {
	int pipe;                        /* the job's end, or -1 */
	unsigned int opens, own_offsets; /* open files; those with OPENED_WITH_OFFSET */
	mode_t mode;                     /* as last seen */
	uint64_t size;                   /* as last seen */
	uint64_t own_end;     /* the end, if all since a truncation was written there; or NO_END */
	int home_fd;          /* the deputy's descriptor, or -1 */
	uint64_t next;        /* where an early write goes: an offset, or one of LINK_AT_* */
	uint64_t early_bytes; /* that are still allowed */
	/* The kernel passes the parts of a long write one after the other. */
	pid_t writer;
	uint64_t length, collected; /* of the whole call; of the parts that the deputy has */
};

struct relayed_files {
	struct relayed_mount mount;
	struct streams *streams;
	struct carried *carried;
	struct file files[LINK_STREAM_END];
	bool has_one_offset;      /* all go on at the shared one, as they will after a move */
	bool needs_home;          /* and so even those that do not write at the end */
	bool is_inheriting;       /* an open() is ours or criu's */
	struct request *requests; /* oldest first */
	struct inspector inspector;
	ev_timer tick;
};

/* ------------------------------------------------------------------ the length of a write */

/* Runs in an inspector. Gives 0 for a call that makes no promise, such as sendfile(). */
static int measure_write(const struct job_copy *c, const void *question, void *answer)
{
	static struct iovec parts[IOV_MAX];
	uint64_t *length = answer;
	struct held_call call;

	for (int i = 0; !held_call_of(*(const pid_t *)question, &call); i++) {
		if (i == SLEEP_TRIES)
			return 0;
		usleep(SLEEP_USEC);
	}
	if (call.number == SYS_write)
		*length = call.args[2];
	else if (call.number == SYS_writev && call.args[2] <= IOV_MAX &&
		 held_call_read(&call, call.args[1], parts, call.args[2] * sizeof(*parts)))
		for (size_t i = 0; i < call.args[2]; i++)
			*length += parts[i].iov_len;
	return 0;
}

static void on_measured(void *arg, void *answer)
{
	struct relayed_files *r = arg;

	r->files[r->requests->stream].length = answer ? *(uint64_t *)answer : 0;
}

/* A part has at most RELAYED_PAGES pages, and each piece of a writev() takes one or two. */
static bool may_be_part(const struct request *q)
{
	struct held_call call;

	if (q->argument <= INT64_MAX || q->len < RELAYED_PAGES)
		return false;
	if (q->len > RELAYED_PART_MAX / 2)
		return true;
	for (int i = 0; !held_call_of(q->tid, &call); i++) {
		if (i == QUICK_TRIES)
			return true;
		usleep(QUICK_USEC);
	}
	return call.number == SYS_writev && call.args[2] >= RELAYED_PAGES / 4;
}

static void measure_if_long(struct relayed_files *r, struct request *q)
{
	static const struct inspection kind = {"mosix-write", measure_write, sizeof(pid_t),
					       sizeof(uint64_t), INSPECTOR_READS};
	struct file *f = &r->files[q->stream];

	q->state = REQUEST_MEASURED;
	if (q->call != LINK_CALL_WRITE || (f->length && f->writer == q->tid))
		return;
	f->writer = q->tid;
	f->length = 0;
	if (may_be_part(q))
		inspector_ask(&r->inspector, &kind, &q->tid, MEASURE_SECONDS, on_measured);
}

/* ------------------------------------------------------------------------------ requests */

/* Returns the descriptor for whose attributes a stat shim is to ask the deputy, or -1. */
static int find_asked_fd(const struct relayed_files *r, unsigned int stream)
{
	const struct job_copy *c = r->mount.copy;

	return c->spec->home_numbers && !job_copy_is_at_home(c) ? r->files[stream].home_fd : -1;
}

static void reply_attributes(const struct relayed_files *r, uint64_t id, unsigned int stream)
{
	const struct file *f = &r->files[stream];

	relayed_mount_reply_file(&r->mount, id, stream, f->size, f->mode, find_asked_fd(r, stream));
}

static void answer(struct relayed_files *r, struct request *q, int64_t result)
{
	const struct fuse_write_out written = {.size = (uint32_t)MIN((uint64_t)result, q->len)};
	struct file *f = &r->files[q->stream];

	if (!q->id)
		return;
	if (result < 0 || q->call == LINK_CALL_SYNC) {
		(void)relayed_mount_reply(&r->mount, q->id, (int)MAX(MIN(result, 0), -EHWPOISON),
					  NULL, 0);
	} else if (q->call == LINK_CALL_WRITE) {
		(void)relayed_mount_reply(&r->mount, q->id, 0, &written, sizeof(written));
	} else {
		if (q->call == LINK_CALL_SIZE) {
			f->size = (uint64_t)(result & LINK_SIZE_MASK);
			f->mode = (mode_t)(result >> LINK_MODE_SHIFT);
		} else if (q->call == LINK_CALL_TRUNCATE) {
			f->size = q->argument;
		}
		reply_attributes(r, q->id, q->stream);
	}
	q->id = 0;
}

static void note_written(struct file *f, uint64_t at, size_t len)
{
	f->next = at > INT64_MAX ? at : at + len;
}

static void finish(struct relayed_files *r, struct request *q, int64_t result)
{
	answer(r, q, result);
	DL_DELETE(r->requests, q);
	free(q);
}

void relayed_files_on_result(struct relayed_files *r, int64_t result)
{
	struct request *q = r->requests;
	struct file *f;

	if (!q || q->state != REQUEST_SENT)
		return;
	f = &r->files[q->stream];
	/* The earlier parts have counted as written, and only a full disk stops a write. */
	if (q->call == LINK_CALL_WRITE) {
		const bool is_written = result >= 0;

		f->early_bytes = result > 0 && result & LINK_HAS_ROOM ? LINK_EARLY_MAX : 0;
		if (result >= 0)
			result = (result & ~LINK_HAS_ROOM) - (int64_t)f->collected;
		if (result <= 0 && is_written)
			result = -ENOSPC;
		f->length = f->collected = 0;
		note_written(f, q->argument, q->len);
	}
	finish(r, q, result);
}

/* Returns true if the deputy is to wait for further parts of this write. */
static bool collects(struct file *f, const struct request *q)
{
	if (f->collected + q->len >= MIN(f->length, LINK_WRITE_MAX))
		return false;
	f->collected += q->len;
	return true;
}

/* The answer is an i64, and then the data. */
static void on_read(void *arg, uint32_t id, int32_t value, const struct socket_facts *unused)
{
	struct relayed_files *r = arg;
	_cleanup_(fifo_clear) struct fifo got = carried_take_payload(r->carried);
	struct unpacker u = {.data = fifo_data(&got), .len = got.len};
	const int64_t result = (int64_t)unpack_u64(&u);
	struct request *q = r->requests;

	if (!q || q->call != CALL_READ)
		return;
	if (!u.failed && result >= 0 && relayed_mount_reply(&r->mount, q->id, 0, u.data, u.len))
		q->id = 0;
	finish(r, q, result < 0 ? result : -EIO);
}

static void ask_for_read(struct relayed_files *r, struct request *q)
{
	const struct lane_forward f = {q->argument == LINK_AT_OFFSET ? SYS_read : SYS_pread64,
				       {0, q->second, q->argument}};

	q->state = REQUEST_SENT;
	carried_ask(
		r->carried,
		(struct lane_record){LANE_FORWARD, 0, r->files[q->stream].home_fd, &f, sizeof(f)},
		on_read, r);
}

/* Takes the oldest request as far as it can go now. Returns true if that has finished it. */
static bool advance(struct relayed_files *r, struct request *q)
{
	const uint64_t args[LINK_CALL_WORDS] = {q->stream, q->argument, q->second};

	if (q->state == REQUEST_NEW && q->call == CALL_READ)
		ask_for_read(r, q);
	if (q->state == REQUEST_NEW)
		measure_if_long(r, q);
	if (inspector_is_busy(&r->inspector) ||
	    !lane_has_reached(streams_lane(r->streams), q->lane_mark))
		return false;
	if (q->state == REQUEST_MEASURED && q->len) {
		const int error = streams_put(r->streams, q->stream, q->data, q->len);

		if (error == -ENOBUFS)
			return false;
		if (error || collects(&r->files[q->stream], q)) {
			finish(r, q, error ? error : (int64_t)q->len);
			return true;
		}
	}
	if (q->state != REQUEST_SENT)
		q->state = streams_call_for_file(r->streams, q->call, args) < 0 ? REQUEST_PUT
										: REQUEST_SENT;
	return false;
}

void relayed_files_before_wait(struct relayed_files *r)
{
	while (r->requests && advance(r, r->requests))
		;
	if (!r->requests)
		ev_timer_stop(event_loop, &r->tick);
	else if (!ev_is_active(&r->tick))
		ev_timer_again(event_loop, &r->tick);
}

/* Not even SIGKILL ends the wait for an answer, and the deputy may be gone. */
static void on_tick(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct relayed_files *r = w->data;
	struct request *q, *next;

	DL_FOREACH_SAFE (r->requests, q, next) {
		if (!q->id || !pending_signals_have_kill(q->tid))
			continue;
		if (q->state == REQUEST_NEW)
			finish(r, q, -EINTR);
		else
			answer(r, q, -EINTR);
	}
}

/* ---------------------------------------------------------------------------- operations */

static void reply_error(const struct relayed_files *r, const struct relayed_request *q, int error)
{
	(void)relayed_mount_reply(&r->mount, q->id, error, NULL, 0);
}

static void add_request(struct relayed_files *r, const struct relayed_request *from,
			struct request head, const void *data)
{
	struct request *q = malloc(sizeof(*q) + head.len);

	if (!q) {
		reply_error(r, from, -ENOMEM);
		return;
	}
	*q = head;
	q->id = from->id;
	q->tid = from->tid;
	q->stream = from->stream;
	if (carried_has_output(r->carried)) {
		if (job_copy_is_running(r->mount.copy))
			carried_flush(r->carried);
		else /* the freeze waits for this request */
			carried_serve(r->carried, FLOW_SETTLE);
		q->lane_mark = lane_mark(streams_lane(r->streams));
	}
	if (data)
		memcpy(q->data, data, head.len);
	DL_APPEND(r->requests, q);
}

/* The job link stands still during a dump, in which criu asks too, and while the deputy is stopped.
 */
static void do_getattr(struct relayed_files *r, const struct relayed_request *q)
{
	const struct fuse_getattr_in *in = q->body;
	const struct job_copy *c = r->mount.copy;

	/* The shim asks the deputy anyway. A request with a handle is the kernel's own. */
	if (job_copy_is_running(c) && !c->stopped && q->uid == c->spec->uid &&
	    (find_asked_fd(r, q->stream) < 0 || in->getattr_flags & FUSE_GETATTR_FH))
		add_request(r, q, (struct request){.call = LINK_CALL_SIZE}, NULL);
	else
		reply_attributes(r, q->id, q->stream);
}

static void do_setattr(struct relayed_files *r, const struct relayed_request *q)
{
	const struct fuse_setattr_in *in = q->body;
	struct request head = {.call = LINK_CALL_TOUCH, .second = UTIME_OMIT};

	if (in->valid & FATTR_SIZE)
		r->files[q->stream].own_end = in->size;
	if (in->valid & FATTR_SIZE)
		head = (struct request){.call = LINK_CALL_TRUNCATE, .argument = in->size};
	else if (in->valid & (FATTR_UID | FATTR_GID))
		head = (struct request){.call = LINK_CALL_CHOWN,
					.argument = in->valid & FATTR_UID ? in->uid : UINT32_MAX,
					.second = in->valid & FATTR_GID ? in->gid : UINT32_MAX};
	else if (in->valid & FATTR_MODE)
		head = (struct request){.call = LINK_CALL_CHMOD, .argument = in->mode & ALLPERMS};
	else if (in->valid & FATTR_MTIME)
		head = (struct request){.call = LINK_CALL_TOUCH,
					.argument = in->mtime,
					.second = in->valid & FATTR_MTIME_NOW ? UTIME_NOW
									      : in->mtimensec};
	add_request(r, q, head, NULL);
}

/* A write that is not at the end needs its own offset again. */
static void follow_own_end(struct relayed_files *r, struct file *f, const struct fuse_write_in *in)
{
	if (in->fh == OPENED_SHARED || in->flags & O_APPEND)
		return;
	f->own_end = f->own_end == in->offset ? in->offset + in->size : NO_END;
	if (f->own_end == NO_END && !r->needs_home)
		r->has_one_offset = false;
}

/* Returns an offset, or one of LINK_AT_*. */
static uint64_t place_write(const struct relayed_files *r, const struct fuse_write_in *in)
{
	if (in->fh == OPENED_SHARED)
		return in->flags & O_APPEND ? LINK_AT_END : LINK_AT_OFFSET;
	if (r->has_one_offset)
		return LINK_AT_END;
	return in->flags & O_APPEND ? LINK_AT_OWN_END : in->offset;
}

/* At home, nothing could keep the job's changes to other files behind an early write. */
static bool may_go_early(const struct relayed_files *r, const struct request *q)
{
	const struct file *f = &r->files[q->stream];

	return !job_copy_is_at_home(r->mount.copy) && !r->requests && !f->length &&
	       f->next == q->argument && q->len <= f->early_bytes && !may_be_part(q) &&
	       !carried_has_output(r->carried);
}

static void do_write(struct relayed_files *r, const struct relayed_request *q)
{
	const struct fuse_write_in *in = q->body;
	const struct fuse_write_out written = {.size = in->size};
	struct file *f = &r->files[q->stream];
	struct request head = {
		.tid = q->tid, .call = LINK_CALL_WRITE, .stream = q->stream, .len = in->size};

	follow_own_end(r, f, in);
	head.argument = place_write(r, in);
	if (!may_go_early(r, &head) ||
	    !streams_put_early(r->streams, q->stream, in + 1, in->size)) {
		add_request(r, q, head, in + 1);
		return;
	}
	note_written(f, head.argument, head.len);
	f->early_bytes -= head.len;
	(void)relayed_mount_reply(&r->mount, q->id, 0, &written, sizeof(written));
}

/* A linker reads its output back. */
static void do_read(struct relayed_files *r, const struct relayed_request *q)
{
	const struct fuse_read_in *in = q->body;
	const struct request head = {.call = CALL_READ,
				     .argument =
					     in->fh == OPENED_SHARED ? LINK_AT_OFFSET : in->offset,
				     .second = in->size};

	if (r->files[q->stream].home_fd < 0)
		reply_error(r, q, -EIO);
	else
		add_request(r, q, head, NULL);
}

static void do_fsync(struct relayed_files *r, const struct relayed_request *q)
{
	add_request(r, q, (struct request){.call = LINK_CALL_SYNC}, NULL);
}

/* criu opens an inherited pipe again. */
static bool is_being_restored(const struct job_copy *c)
{
	return job_copy_state(c) == MOSIX__GUEST_STATE__GUEST_RESTORING ||
	       (job_copy_state(c) == MOSIX__GUEST_STATE__GUEST_STARTING &&
		(c->spec->restore_file || c->parking));
}

static void do_open(struct relayed_files *r, const struct relayed_request *q)
{
	const struct fuse_open_in *in = q->body;
	/* Without FOPEN_NOFLUSH, our own close() would wait for us. */
	struct fuse_open_out out = {.fh = in->flags & O_APPEND ? OPENED_TO_APPEND
							       : OPENED_WITH_OFFSET,
				    .open_flags = FOPEN_DIRECT_IO | FOPEN_NOFLUSH};
	struct file *f = &r->files[q->stream];

	if (f->pipe < 0 || (in->flags & O_ACCMODE) == O_RDONLY) {
		reply_error(r, q, -EACCES);
		return;
	}
	if (r->is_inheriting || is_being_restored(r->mount.copy)) {
		out.fh = OPENED_SHARED;
		out.open_flags |= FOPEN_NONSEEKABLE;
	}
	if (!relayed_mount_reply(&r->mount, q->id, 0, &out, sizeof(out)))
		return;
	f->opens++;
	f->own_offsets += out.fh == OPENED_WITH_OFFSET;
	if (out.fh == OPENED_WITH_OFFSET)
		f->own_end = NO_END;
}

static void do_release(struct relayed_files *r, const struct relayed_request *q)
{
	const struct fuse_release_in *in = q->body;
	struct file *f = &r->files[q->stream];

	f->own_offsets -= in->fh == OPENED_WITH_OFFSET;
	if (!--f->opens)
		f->pipe = fd_close(f->pipe);
	reply_error(r, q, 0);
}

static bool handle(void *arg, const struct relayed_request *q)
{
	static void (*const operations[])(struct relayed_files *r,
					  const struct relayed_request *q) = {
		[FUSE_GETATTR] = do_getattr, [FUSE_SETATTR] = do_setattr,
		[FUSE_OPEN] = do_open,       [FUSE_WRITE] = do_write,
		[FUSE_FSYNC] = do_fsync,     [FUSE_RELEASE] = do_release,
		[FUSE_READ] = do_read,
	};

	if (q->opcode >= ARRAY_SIZE(operations) || !operations[q->opcode])
		return false;
	operations[q->opcode](arg, q);
	return true;
}

/* --------------------------------------------------------------------------- the guest */

int relayed_files_replace(struct relayed_files *r, int *fd, struct err *e)
{
	const Mosix__JobSpec *spec = r->mount.copy->spec;
	const unsigned int stream = *fd < 0 || !spec->n_file_fds
					    ? LINK_CONTROL
					    : stdio_find_stream(r->mount.stdio, fd_link(*fd).s);
	const struct job_stream found = descriptor_spec_stream(spec, stream);
	int result;

	if (!found.kind.is_relayed)
		return 0;
	fd_close(r->files[stream].pipe);
	r->files[stream].pipe = steal_fd(fd);
	/* The deputy in a checkpoint of 0.9 cannot be asked for attributes or data. */
	r->files[stream].home_fd = spec->n_file_inodes ? found.number : -1;
	streams_begin_file(r->streams, stream);
	result = r->mount.buffer ? 0 : relayed_mount_start(&r->mount);
	r->is_inheriting = true;
	if (result == 0)
		result = relayed_mount_open(&r->mount, stream, found.appends ? O_APPEND : 0);
	r->is_inheriting = false;
	if (result < 0)
		return err_sys(e, result, "cannot mount a FUSE file for the job's output");
	*fd = result;
	return 0;
}

bool relayed_files_exist(const struct relayed_files *r)
{
	return r->mount.buffer;
}

void relayed_files_serve_until(void *relayed_files, int fd, int ms)
{
	relayed_mount_serve_until(&((struct relayed_files *)relayed_files)->mount, fd,
				  clock_ms() + ms);
}

bool relayed_files_is_busy(const struct relayed_files *r)
{
	return r->requests;
}

static bool has_own_offset(const struct relayed_files *r)
{
	for (unsigned int i = 0; !r->has_one_offset && i < LINK_STREAM_END; i++)
		if (r->files[i].own_offsets)
			return true;
	return false;
}

void relayed_files_give_up_offsets(struct relayed_files *r, bool needs_home)
{
	r->needs_home = needs_home;
	for (unsigned int i = 0; !needs_home && i < LINK_STREAM_END; i++)
		if (r->files[i].own_offsets && r->files[i].own_end == NO_END)
			return;
	for (unsigned int i = 0; !r->has_one_offset && i < LINK_STREAM_END; i++)
		if (r->files[i].own_offsets)
			add_request(r, &(struct relayed_request){.stream = i},
				    (struct request){.call = LINK_CALL_SEEK, .second = SEEK_END},
				    NULL);
	r->has_one_offset |= has_own_offset(r);
}

bool relayed_files_let_go(const struct relayed_files *r, struct err *why)
{
	if (r->requests)
		err_set(why, 0,
			"it waits for a write to a file of its home; try again in a moment");
	else if (has_own_offset(r))
		err_set(why, 0,
			"it has opened its output file again, as /dev/stdout or the like, and "
			"would write there before the end; try again when that is closed");
	return !r->requests && !has_own_offset(r);
}

void relayed_files_end(struct relayed_files *r)
{
	if (!r->mount.buffer)
		return;
	inspector_stop(&r->inspector);
	while (r->requests)
		finish(r, r->requests, -EIO);
	relayed_mount_stop(&r->mount);
	for (unsigned int i = 0; i < LINK_STREAM_END; i++)
		r->files[i].pipe = fd_close(r->files[i].pipe);
}

struct relayed_files *relayed_files_new(const struct job_copy *copy, struct streams *streams,
					struct carried *carried)
{
	struct relayed_files *r = calloc(1, sizeof(*r));

	if (!r)
		return NULL;
	r->mount = (struct relayed_mount){
		.copy = copy, .stdio = streams_stdio(streams), .handle = handle, .arg = r};
	r->streams = streams;
	r->carried = carried;
	r->inspector = (struct inspector){.copy = copy, .arg = r};
	for (unsigned int i = 0; i < LINK_STREAM_END; i++)
		r->files[i] = (struct file){.pipe = -1, .mode = 0600, .home_fd = -1};
	ev_timer_init(&r->tick, on_tick, 0, TICK_SECONDS);
	r->tick.data = r;
	return r;
}
