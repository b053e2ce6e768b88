/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the requests that wait for home, and the contents of open files; see of_home.h. */
#include "job/guest/proc/of_home.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

#include "ckpt/process/pending_signals.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "job/guest/event_loop.h"
#include "job/guest/measure/lister.h"
#include "job/guest/proc/accounts.h"
#include "job/guest/proc/node.h"

constexpr double REPEAT_SECONDS = 0.5;
constexpr unsigned int REAL_TRIES = 4; /* a silent node must not hang ps */
/* A look opens one file after the other, and ends. */
constexpr double PAUSE_SECONDS_MAX = 2;
constexpr double LOOK_SECONDS_MAX = 30;
constexpr size_t KEPT_BYTES_MAX = 64 << 20;

struct open_file {
	struct packer contents; /* of a directory: as FUSE_READDIR returns them */
	bool was_read;          /* a read from the start then needs new contents */
};

struct waiting {
	struct passed_request request;
	ev_tstamp asked_at;
	unsigned int real_tries; /* that are left, before it asks for the stand-in */
	struct account real;
	struct waiting *prev, *next;
};

static struct {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	int device;
	ev_io requests;
	ev_timer repeat;
	struct waiting *waiting;
	size_t open_count, kept_bytes;
	ev_tstamp first_open_at, last_open_at; /* since it had none open */
} home;

static bool reply(const struct passed_request *q, int error, const void *body, size_t len)
{
	return fuse_device_reply(home.device, q->head.unique, error, body, error ? 0 : len);
}

/* The twin of the job's own process lives a moment longer than that. */
static bool is_own(uint32_t pid)
{
	return node_is_in_block(home.copy->spec, pid) || lister_has_sent((pid_t)pid);
}

/* ------------------------------------------------------------------ listings */

static void add_entry(struct packer *p, const char *name, mode_t mode)
{
	node_pack_entry(p, name, mode, 0);
}

/* Adds the PIDs below @end from @of_home, which is sorted, and drops @end itself. */
static void add_pids(struct packer *p, struct unpacker *of_home, uint32_t end, bool are_threads)
{
	while (of_home->len >= sizeof(uint32_t) && le_get32(of_home->data) <= end) {
		const uint32_t pid = unpack_u32(of_home);
		char name[16];

		snprintf(name, sizeof(name), "%u", pid);
		if (pid != end && (are_threads || !is_own(pid)))
			add_entry(p, name, S_IFDIR);
	}
}

/* A link has the type of its target here, so that programs take it for a process. */
static int list_own(struct packer *p, const char *path, struct unpacker *of_home)
{
	_cleanup_dir_ DIR *own = nullptr;
	const int r = fd_opendir(home.copy->proc, path, &own);

	for (const struct dirent *entry; r == 0 && (entry = readdir(own));) {
		const int64_t pid = number_parse(entry->d_name, 1, INT32_MAX);

		if (pid > 0)
			add_pids(p, of_home, (uint32_t)pid, false);
		add_entry(p, entry->d_name, DTTOIF(entry->d_type));
	}
	add_pids(p, of_home, UINT32_MAX, false);
	return r;
}

static int fill(struct open_file *f, union node n, struct unpacker *answer)
{
	struct packer *p = &f->contents;
	int r = 0;

	home.kept_bytes -= p->size;
	*p = (struct packer){.data = p->data, .size = p->size};
	if (n.kind == NODE_FIXED) {
		r = list_own(p, ".", answer);
	} else if (n.is_deputy && n.file == PROCESS_ITSELF) {
		r = list_own(p, job_copy_proc_path(home.copy, n.number, "").s,
			     &(struct unpacker){});
	} else if (n.file > PROCESS_THREADS) {
		pack_raw(p, answer->data, answer->len);
	} else {
		add_entry(p, ".", S_IFDIR);
		add_entry(p, "..", S_IFDIR);
		add_pids(p, answer, UINT32_MAX, true);
		for (size_t i = PROCESS_THREADS + (n.tid != 0); !n.file && i < PROCESS_FILES; i++)
			if (n.tid || strcmp(process_files[i].name, "children") != 0)
				add_entry(p, process_files[i].name, process_files[i].mode);
	}
	home.kept_bytes += p->size;
	return p->failed || home.kept_bytes > KEPT_BYTES_MAX ? -ENOMEM : r;
}

/* ------------------------------------------------------------------ open files */

static struct open_file *file_of(uint64_t handle)
{
	return (struct open_file *)(uintptr_t)handle;
}

static void close_file(struct open_file *f)
{
	home.kept_bytes -= f->contents.size;
	home.open_count--;
	free(f->contents.data);
	free(f);
}

static void open_file(const struct passed_request *q, struct unpacker *answer)
{
	struct open_file *f = calloc(1, sizeof(*f));
	const struct fuse_open_out out = {.fh = (uintptr_t)f, .open_flags = FOPEN_DIRECT_IO};
	const int r = f ? fill(f, (union node){q->head.nodeid}, answer) : -ENOMEM;

	home.last_open_at = ev_now(event_loop);
	if (!home.open_count)
		home.first_open_at = home.last_open_at;
	home.open_count += f != nullptr;
	if ((!reply(q, r, &out, sizeof(out)) || r < 0) && f)
		close_file(f);
}

static void read_file(const struct passed_request *q)
{
	struct open_file *f = file_of(q->read.fh);
	const size_t offset = MIN(q->read.offset, f->contents.len);
	const size_t len = MIN(q->read.size, f->contents.len - offset);

	f->was_read = true;
	(void)reply(q, 0, len ? f->contents.data + offset : nullptr, len);
}

/* ------------------------------------------------------------------ requests */

static void finish(const struct passed_request *q, struct process_answer a, struct unpacker *rest)
{
	const uint32_t opcode = q->head.opcode;
	const union node n = {q->head.nodeid};
	const struct fuse_attr_out out = {.attr = node_describe(n, process_files[n.file].mode, a)};
	/* After ENOSYS, the kernel would read without an open. */
	int r = a.error < EHWPOISON && a.error != ENOSYS ? -(int)a.error : -EIO;

	if (r == 0 && (opcode == FUSE_READ || opcode == FUSE_READDIR))
		r = fill(file_of(q->read.fh), n, rest);
	/* To call a further file missing would make its process look dead. */
	if (r == 0 && opcode == FUSE_LOOKUP)
		r = -EACCES;
	if (r == -ENOENT && opcode == FUSE_READ)
		r = -ESRCH;
	if (r < 0 || opcode == FUSE_ACCESS)
		(void)reply(q, r, nullptr, 0);
	else if (opcode == FUSE_GETATTR)
		(void)reply(q, 0, &out, sizeof(out));
	else if (opcode == FUSE_READLINK)
		(void)reply(q, 0, rest->data, MIN(rest->len, PATH_MAX - 1));
	else if (opcode == FUSE_OPEN || opcode == FUSE_OPENDIR)
		open_file(q, rest);
	else
		read_file(q);
}

static void finish_waiting(struct waiting *w, struct process_answer a, struct unpacker *rest)
{
	finish(&w->request, a, rest);
	DL_DELETE(home.waiting, w);
	free(w->real.text);
	free(w);
}

static void fail_waiting(struct waiting *w, uint32_t error)
{
	finish_waiting(w, (struct process_answer){.error = error}, &(struct unpacker){});
}

static void ask_home(struct waiting *w)
{
	const struct fuse_in_header *h = &w->request.head;
	const union node n = {h->nodeid};
	const bool is_top = n.kind == NODE_FIXED;
	struct process_query query = {
		.pid = is_top ? 0 : n.number,
		.tid = n.tid,
		.file = is_top ? PROCESS_THREADS : n.file,
		.wants_contents = h->opcode != FUSE_GETATTR && h->opcode != FUSE_ACCESS,
		.deputy = home.copy->spec->pid,
		.is_deputy = n.is_deputy,
	};

	query.wants_real = w->real_tries && query.wants_contents && !n.tid &&
			   process_files[query.file].is_account;
	w->real_tries -= query.wants_real && daemon_chan(home.daemon);
	daemon_ask_names(home.daemon, MOSIX__LOOKUP_KIND__LOOKUP_PROCESS, h->unique, &query,
			 sizeof(query));
	w->asked_at = ev_now(event_loop);
}

static char *copy_text(const struct unpacker *u)
{
	return strndup(u->len ? (const char *)u->data : "", u->len);
}

/* If the real process has ended, its stand-in answers alone. */
static void take_real(struct waiting *w, struct process_answer a, struct unpacker *u)
{
	const union node n = {w->request.head.nodeid};

	if (w->real.text)
		return;
	if (a.error != ENOENT && a.error != ESRCH && !accounts_are_merged(n.file)) {
		finish_waiting(w, a, u);
		return;
	}
	w->real = (struct account){a.error ? nullptr : copy_text(u), .has_parent = !n.is_deputy};
	memcpy(w->real.earlier_ticks, a.earlier_ticks, sizeof(a.earlier_ticks));
	w->real_tries = 0;
	ask_home(w);
}

static void take_stand_in(struct waiting *w, struct process_answer a, struct unpacker *u)
{
	_cleanup_free_ char *text = w->real.text && !a.error ? copy_text(u) : nullptr;
	const union node n = {w->request.head.nodeid};
	struct packer p = {};

	if (text)
		accounts_merge(n.file, text, &w->real, &p);
	if (text && !p.failed)
		*u = (struct unpacker){.data = p.data, .len = p.len};
	finish_waiting(w, a, u);
	free(p.data);
}

void of_home_on_reply(const Mosix__NameLookup *m)
{
	struct unpacker u = {.data = m->data.data, .len = m->data.len};
	struct process_answer a;
	struct waiting *w;

	unpack_copy(&u, &a, sizeof(a));
	DL_SEARCH_SCALAR(home.waiting, w, request.head.unique, m->serial);
	if (!w || u.failed)
		return;
	if (a.is_real)
		take_real(w, a, &u);
	else
		take_stand_in(w, a, &u);
}

static void on_repeat(struct ev_loop *loop, ev_timer *timer, int revents)
{
	struct waiting *w, *next;

	if (!home.waiting)
		ev_timer_stop(loop, timer);
	DL_FOREACH_SAFE (home.waiting, w, next) {
		if (ev_now(loop) - w->asked_at < REPEAT_SECONDS)
			continue;
		if (pending_signals_have_kill((pid_t)w->request.head.pid))
			fail_waiting(w, EINTR);
		else
			ask_home(w);
	}
}

static bool is_in_sandbox(const struct fuse_in_header *h)
{
	struct stat own, of_job;

	return h->gid != home.copy->spec->gid ||
	       stat(proc_path((pid_t)h->pid, "ns/user").s, &own) < 0 ||
	       stat(proc_path(home.copy->init, "ns/user").s, &of_job) < 0 ||
	       own.st_ino != of_job.st_ino;
}

/* Returns 0 if home must answer, and else an errno. */
static uint32_t find_refusal(const struct passed_request *q)
{
	const union node n = {q->head.nodeid};

	if (!node_sees_home(home.copy, &q->head) ||
	    (n.kind == NODE_OF_HOME && !n.is_deputy && is_own(n.number)))
		return ENOENT;
	if ((q->head.opcode == FUSE_OPEN || q->head.opcode == FUSE_READLINK) &&
	    accounts_are_private(n.file) && is_in_sandbox(&q->head))
		return EACCES;
	if (q->head.opcode == FUSE_ACCESS)
		return q->access.mask & W_OK ? EACCES : 0;
	return q->head.opcode == FUSE_OPEN && q->open.flags & O_ACCMODE ? EACCES : 0;
}

static bool is_read(const struct passed_request *q)
{
	return q->head.opcode == FUSE_READ || q->head.opcode == FUSE_READDIR;
}

/* A successor may have passed a read a second time. */
static void release_file(uint64_t handle)
{
	struct waiting *w, *next;

	DL_FOREACH_SAFE (home.waiting, w, next)
		if (is_read(&w->request) && w->request.read.fh == handle)
			fail_waiting(w, EBADF);
	close_file(file_of(handle));
}

static void take_request(const struct passed_request *q)
{
	const uint32_t opcode = q->head.opcode;
	struct waiting *w = nullptr;
	uint32_t error;

	if (opcode == FUSE_RELEASE || opcode == FUSE_RELEASEDIR) {
		if (reply(q, 0, nullptr, 0))
			release_file(q->release.fh);
	} else if (is_read(q) && (q->read.offset || !file_of(q->read.fh)->was_read)) {
		read_file(q);
	} else if ((error = find_refusal(q)) || !(w = malloc(sizeof(*w)))) {
		(void)reply(q, error ? -(int)error : -ENOMEM, nullptr, 0);
	} else {
		*w = (struct waiting){*q, .real_tries = REAL_TRIES};
		DL_APPEND(home.waiting, w);
		ask_home(w);
		if (!ev_is_active(&home.repeat))
			ev_timer_again(event_loop, &home.repeat);
	}
}

static bool take_next(void)
{
	struct passed_request q;
	const bool has_one = recv(home.requests.fd, &q, sizeof(q), MSG_DONTWAIT) == sizeof(q);

	if (has_one)
		take_request(&q);
	return has_one;
}

static void on_request(struct ev_loop *loop, ev_io *w, int revents)
{
	(void)take_next();
}

bool of_home_lets_go(struct err *why)
{
	while (home.open_count && take_next())
		;
	return !home.open_count ||
	       err_set(why, false, "it has /proc open, or a file of another process there");
}

bool of_home_will_let_go(void)
{
	return ev_now(event_loop) <
	       MIN(home.first_open_at + LOOK_SECONDS_MAX, home.last_open_at + PAUSE_SECONDS_MAX);
}

void of_home_end(void)
{
	if (!ev_is_active(&home.requests))
		return;
	ev_io_stop(event_loop, &home.requests);
	(void)shutdown(home.requests.fd, SHUT_RD);
	while (take_next())
		;
	while (home.waiting)
		fail_waiting(home.waiting, ENOENT);
}

void of_home_start(const struct job_copy *copy, struct daemon_connection *daemon, int device,
		   int requests)
{
	home.copy = copy;
	home.daemon = daemon;
	home.device = device;
	ev_timer_init(&home.repeat, on_repeat, 0, REPEAT_SECONDS);
	ev_io_init(&home.requests, on_request, requests, EV_READ);
	ev_io_start(event_loop, &home.requests);
}
