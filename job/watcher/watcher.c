/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets mosix-watcher up, and decides for each program whether it may leave; see watcher.h. */
#include "job/watcher/watcher.h"

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <grp.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/capability.h>
#include <linux/kcmp.h>

#include "ckpt/process/far_semaphore.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/hash.h"
#include "common/rights/capabilities.h"
#include "common/rights/confine.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"
#include "job/watcher/divert.h"
#include "job/watcher/exec_stops.h"
#include "job/watcher/host_ties.h"
#include "job/watcher/likeness.h"
#include "job/watcher/preload.h"
#include "job/watcher/runs.h"

#define HISTORY_DIR CONF_RUN "/history"
#define ARGUMENTS_SEEN 4096 /* bytes */
#define VAIN_RUNS 16        /* in a row, after which a shell or the like is ignored for a moment */
#define VAIN_PROGRAMS 61    /* programs may share a count */

struct watcher {
	const Mosix__JobSpec *spec;
	const struct stdio *stdio;
	pid_t init;
	struct program_history *history;
	struct exec_stops *stops;
	struct runs *runs;
	uint8_t vain_runs[VAIN_PROGRAMS];
	ev_io reports, ended;
};

/* A process that has just executed a program. */
struct start {
	pid_t pid, parent;
	uint64_t key, kin; /* see programs.h */
};

/* ---------------------------------------------------------------------------- decisions */

static bool is_named(const struct watcher *w, const char *name)
{
	for (size_t i = 0; i < w->spec->n_send; i++)
		if (fnmatch(w->spec->send[i], name, 0) == 0)
			return true;
	return false;
}

/*
 * Also sets d->is_worker. A relative path gets its directory, or all that are called ./run would
 * share a history.
 */
static uint64_t find_key(pid_t pid, struct diversion *d, enum program_kind kind)
{
	const char *path = d->path;
	_cleanup_fd_ int fd = proc_open(pid, "cmdline");
	char args[ARGUMENTS_SEEN] = "", whole[2 * PATH_MAX];
	const ssize_t len = fd < 0 ? 0 : read(fd, args, sizeof(args));
	const ssize_t dir = *path == '/' ? 0 : readlink(proc_path(pid, "cwd").s, whole, PATH_MAX);

	if (len < 0 || dir < 0)
		return 0;
	d->is_worker = program_is_pool_worker(args, (size_t)len) ||
		       program_is_inline_code(path, args, (size_t)len);
	snprintf(whole + dir, sizeof(whole) - (size_t)dir, "%s", path);
	return program_key(whole, kind, args, (size_t)len);
}

static uint64_t hash_starter(pid_t pid)
{
	_cleanup_fd_ int fd = proc_open(pid, "cmdline");
	char text[PATH_MAX];
	const ssize_t len = fd < 0 ? 0 : read(fd, text, sizeof(text));
	const uint64_t hash = hash_more(HASH_START, text, len < 0 ? 0 : (size_t)len);
	const ssize_t dir = readlink(proc_path(pid, "cwd").s, text, sizeof(text));

	return hash_more(hash, text, dir < 0 ? 0 : (size_t)dir);
}

/* True if the process has an input pipe of its own, through which any amount may yet come. */
static bool is_stage(const struct start *s)
{
	_cleanup_fd_ int input = -1;
	char name[sizeof("pipe:")] = "";

	if (readlink(proc_path(s->pid, "fd/0").s, name, sizeof(name) - 1) < 0 ||
	    strcmp(name, "pipe:") != 0 ||
	    syscall(SYS_kcmp, s->pid, s->parent, KCMP_FILE, STDIN_FILENO, STDIN_FILENO) == 0)
		return false;
	input = tasks_copy_fd(s->pid, STDIN_FILENO);
	return input < 0 || !(fd_poll(input, 0, 0) & POLLHUP);
}

static int count_semaphore(void *arg, const struct proc_mapping *m)
{
	unsigned int *count = arg;

	*count += strncmp(m->name, FAR_FILE_PREFIX, strlen(FAR_FILE_PREFIX)) == 0;
	return *count > FAR_SEMAPHORES_MAX;
}

/* The parent may pass all its semaphores to the worker, whose deputy can open only so many. */
static bool may_send_worker(pid_t parent)
{
	unsigned int count = 0;
	struct proc_stat st;

	return proc_maps_each(parent, count_semaphore, &count) == 0 &&
	       proc_stat(parent, &st) == 0 &&
	       program_worker_leaves_early(count,
					   st.user_ticks * 1000 / (uint64_t)sysconf(_SC_CLK_TCK));
}

static bool joins_crowd(const struct watcher *w, const struct start *s, uint64_t key)
{
	const enum program_advice advice = program_history_ask(w->history, key);
	const struct program_crowd crowd =
		runs_find_crowd(w->runs, key, advice == PROGRAM_UNKNOWN || advice == PROGRAM_HEAVY);

	return crowd.busy + crowd.away &&
	       program_crowd_is_worth_joining(&crowd, advice, is_stage(s));
}

static bool is_worth_sending(const struct watcher *w, const struct start *s, enum program_kind kind,
			     bool is_worker)
{
	const enum program_advice advice = program_history_ask(w->history, s->key);

	if (!s->key)
		return joins_crowd(w, s, s->kin) && may_send_worker(s->parent);
	if (advice == PROGRAM_BOUND)
		return false;
	if (advice == PROGRAM_HEAVY || runs_has_heavy(w->runs, s->key))
		return true;
	if (kind == PROGRAM_KNOWN && program_history_is_short(w->history, s->key))
		return true;
	return advice == PROGRAM_UNKNOWN &&
	       (is_worker || joins_crowd(w, s, s->key) || joins_crowd(w, s, s->kin));
}

/*
 * The next run of a shell, an interpreter or a starter may be quite another matter, so one vain run
 * is not enough to ignore it. Python must always stop, to get its library.
 */
static void count_run(struct watcher *w, pid_t pid, const struct diversion *d, bool is_vain)
{
	const uint64_t hash = hash_more(HASH_START, d->path, strlen(d->path));
	uint8_t *count = &w->vain_runs[hash % VAIN_PROGRAMS];

	*count = is_vain ? *count + 1 : 0;
	if (*count < VAIN_RUNS)
		return;
	*count = 0;
	if (!preload_applies(pid))
		exec_stops_ignore(w->stops, pid);
}

/* Returns true if the process will become a deputy. */
static bool send_if_worth_it(struct watcher *w, pid_t pid, bool is_script)
{
	struct diversion d = {.is_script = is_script};
	struct start s = {.pid = pid};
	enum program_kind kind;
	struct proc_stat st;
	bool named, is_tiny;

	if (!divert_read_path(pid, &d))
		return false;
	kind = program_kind_of(basename(d.path));
	named = kind != PROGRAM_OURS && is_named(w, basename(d.path));
	s.key = kind == PROGRAM_OURS || kind == PROGRAM_STARTER ? 0 : find_key(pid, &d, kind);
	is_tiny = s.key && program_history_ask(w->history, s.key) == PROGRAM_TINY;
	if (!named && !is_script && (kind == PROGRAM_INTERPRETER || kind == PROGRAM_STARTER))
		count_run(w, pid, &d, is_tiny || (!s.key && !d.is_worker));
	if (!named && ((!s.key && !d.is_worker) || runs_is_placed(w->runs, pid)))
		return false;
	if ((s.key || d.is_worker) && proc_stat(pid, &st) == 0) {
		s.parent = st.parent;
		if (program_kin_key(d.path, kind, HASH_START))
			s.kin = program_kin_key(d.path, kind, hash_starter(s.parent));
		runs_add(w->runs, pid, s.key, s.kin);
	}
	/* Inline code that the user has named leaves as any program does. */
	d.is_worker &= !named || s.key;
	if (named || is_worth_sending(w, &s, kind, d.is_worker)) {
		d.rivals = runs_count_rivals(w->runs);
		return !likeness_obstacle(pid, w->init, w->spec) &&
		       !host_ties_of_program(pid, w->spec, w->stdio) && divert_to_deputy(pid, &d);
	}
	if (!is_script && kind == PROGRAM_PLAIN && is_tiny)
		exec_stops_ignore(w->stops, pid);
	return false;
}

/* A deputy executes its program if that is to stay. */
static void on_exec(void *arg, pid_t pid, bool is_script, bool was_deputy)
{
	if (!was_deputy && send_if_worth_it(arg, pid, is_script))
		FAIL_POINT("watcher/diverted");
	else
		preload_add_variables(pid);
}

/* The room for control messages holds only the credentials, so no descriptor can arrive. */
static void on_reports(struct ev_loop *loop, ev_io *io, int revents)
{
	const struct watcher *w = io->data;
	struct deputy_report report;
	union {
		struct cmsghdr head;
		char room[CMSG_SPACE(sizeof(struct ucred))];
	} control;
	struct msghdr m = {.msg_iov = &(struct iovec){&report, sizeof(report)},
			   .msg_iovlen = 1,
			   .msg_control = &control,
			   .msg_controllen = sizeof(control)};
	struct ucred sender;

	while (recvmsg(io->fd, &m, MSG_DONTWAIT) == sizeof(report)) {
		memcpy(&sender, CMSG_DATA(&control.head), sizeof(sender));
		runs_take_report(w->runs, sender.pid, &report);
	}
}

static void on_ended(struct ev_loop *loop, ev_io *io, int revents)
{
	const struct watcher *w = io->data;

	runs_end_all(w->runs);
	ev_break(loop, EVBREAK_ALL);
}

/* ------------------------------------------------------------------------------- set-up */

/* The user's families share it until the next boot. If /run is full, this one has its own. */
static struct program_history *open_history(uid_t uid)
{
	static struct program_history own;
	char path[sizeof(HISTORY_DIR) + 16];
	_cleanup_fd_ int fd = -1;
	void *shared = MAP_FAILED;

	snprintf(path, sizeof(path), HISTORY_DIR "/%u", uid);
	if (mkdir_p(HISTORY_DIR, 0700) == 0)
		fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd >= 0 && fallocate(fd, 0, 0, sizeof(own)) == 0)
		shared = mmap(NULL, sizeof(own), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	return shared == MAP_FAILED ? &own : shared;
}

static bool keep_capabilities(uint32_t set)
{
	return capabilities_keep(set) == 0 && prctl(PR_SET_DUMPABLE, 0) == 0;
}

/*
 * Becomes the user first: fanotify opens each program as we, which a file server may refuse to
 * root, and it counts its groups for each user.
 */
static int start_watching(struct watcher *w, int init_fd, struct err *e)
{
	const Mosix__JobSpec *s = w->spec;
	int r;

	if (prctl(PR_SET_KEEPCAPS, 1) < 0 || setgroups(s->n_groups, s->groups) < 0 ||
	    setresgid(s->gid, s->gid, s->gid) < 0 || setresuid(s->uid, s->uid, s->uid) < 0 ||
	    !keep_capabilities(1u << CAP_SYS_ADMIN | 1u << CAP_SYS_PTRACE))
		return err_sys(e, -errno, "mosix-watcher cannot become user %u", s->uid);
	r = exec_stops_new(&w->stops, w->init, on_exec, w, e);
	if (r == 0 &&
	    (setns(init_fd, CLONE_NEWUSER) < 0 || !keep_capabilities(1u << CAP_SYS_PTRACE) ||
	     call_filter_install(CALLS_OF_TRACER) < 0))
		return err_sys(e, -errno, "mosix-watcher cannot give up its rights");
	return r;
}

void watcher_run(const struct watcher_setup *setup)
{
	struct watcher w = {.spec = setup->spec,
			    .stdio = setup->stdio,
			    .init = setup->init,
			    .history = open_history(setup->spec->uid)};
	const int init_fd = pidfd_open(setup->init, 0);
	struct err e = {0};

	w.runs = runs_new(w.history);
	if (init_fd < 0 || !w.runs || !ev_default_loop(EVFLAG_SIGNALFD))
		err_sys(&e, -errno, "cannot start mosix-watcher");
	else
		(void)start_watching(&w, init_fd, &e);
	(void)fd_write_full(setup->ready, &e, sizeof(e));
	if (*e.text)
		_exit(EXIT_FAILURE);
	ev_io_init(&w.reports, on_reports, setup->reports, EV_READ);
	ev_set_priority(&w.reports, EV_MAXPRI); /* a deputy reports before it ends or executes */
	ev_io_init(&w.ended, on_ended, init_fd, EV_READ);
	w.reports.data = w.ended.data = &w;
	ev_io_start(EV_DEFAULT, &w.reports);
	ev_io_start(EV_DEFAULT, &w.ended);
	ev_run(EV_DEFAULT, 0);
	_exit(EXIT_SUCCESS);
}
