/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the reasons why a job cannot move (see movable.h). Checks each process itself (namespaces,
 * tracer, personality, timers, signals), and calls files.c, sessions.c, sockets.c and
 * shared_files.c for the rest. Sockets and pipes come after all processes, because their other ends
 * may belong to any of them.
 */
#include "ckpt/movable/movable.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/personality.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/movable/look.h"
#include "ckpt/movable/shared_files.h"
#include "ckpt/process/family_helpers.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/mountinfo.h"
#include "common/system/proc.h"

#define REASON_MAX 400
#define SEARCHES 4
#define EXEC_MS 1000 /* how long the child of a vfork() may take to execute its program */

const char *const scan_ns_names[_SCAN_NS_COUNT] = {
	[SCAN_NS_PID] = "pid",       [SCAN_NS_MNT] = "mnt",   [SCAN_NS_USER] = "user",
	[SCAN_NS_NET] = "net",       [SCAN_NS_IPC] = "ipc",   [SCAN_NS_UTS] = "uts",
	[SCAN_NS_CGROUP] = "cgroup", [SCAN_NS_TIME] = "time",
};

/* ------------------------------------------------------------------ reasons */

static void add_reason(struct movable *m, const char *text)
{
	if (m->count == MOVABLE_REASONS_MAX)
		return;
	for (size_t i = 0; i < m->count; i++) {
		if (strcmp(m->reasons[i], text) == 0)
			return;
	}
	m->reasons[m->count] = strdup(text);
	if (m->reasons[m->count])
		m->count++;
}

void scan_add_reason(struct scan *scan, const struct scan_proc *p, const char *fmt, ...)
{
	char text[REASON_MAX];
	size_t len;
	va_list ap;

	len = (size_t)snprintf(text, sizeof(text), "Process %d (%s) ", (int)p->inner_pid, p->comm);
	va_start(ap, fmt);
	vsnprintf(text + len, sizeof(text) - len, fmt, ap);
	va_end(ap);
	add_reason(scan->result, text);
}

void movable_done(struct movable *m)
{
	for (size_t i = 0; i < m->count; i++)
		free(m->reasons[i]);
	m->count = 0;
}

/* ------------------------------------------------------------------ processes */

static const char *status_field(const char *status, const char *name)
{
	const char *p = strstr(status, name);

	return p ? p + strlen(name) : "";
}

static void parse_comm(const char *status, char *ret, size_t size)
{
	const char *p = status_field(status, "Name:\t");
	size_t n = 0;

	for (; *p && *p != '\n' && n + 1 < size; p++)
		ret[n++] = *p >= ' ' && *p < 0x7f ? *p : '?';
	ret[n] = '\0';
}

/*
 * Parses "NSpid:\t812\t12", which has one pid per namespace, ours first. The job's pid for the
 * process is the one at the depth of the job's init; a process in a nested namespace has more.
 */
static void parse_ns_pids(const char *status, unsigned int job_depth, struct scan_proc *ret)
{
	const char *p = status_field(status, "\nNSpid:");
	uint64_t pid;

	ret->pid_ns_depth = 0;
	for (p += strspn(p, " \t"); number_take(&p, 10, &pid); p += strspn(p, " \t")) {
		ret->pid_ns_depth++;
		if (!job_depth || ret->pid_ns_depth <= job_depth)
			ret->inner_pid = (pid_t)pid;
	}
}

int scan_read_process(pid_t pid, unsigned int job_depth, struct scan_proc *ret)
{
	_cleanup_free_ char *status = NULL;
	int r = proc_read(pid, "status", &status);

	if (r < 0)
		return r;
	memset(ret, 0, sizeof(*ret));
	ret->pid = ret->inner_pid = pid;
	parse_comm(status, ret->comm, sizeof(ret->comm));
	ret->state = *status_field(status, "\nState:\t");
	ret->parent = (pid_t)number_after(status, "\nPPid:", 10);
	ret->tracer = (pid_t)number_after(status, "\nTracerPid:", 10);
	ret->threads = (unsigned int)number_after(status, "\nThreads:", 10);
	parse_ns_pids(status, job_depth, ret);
	return 0;
}

static void check_namespaces(struct scan *scan, const struct scan_proc *p)
{
	static const char *const words[_SCAN_NS_COUNT] = {
		[SCAN_NS_PID] = "process",   [SCAN_NS_MNT] = "mount", [SCAN_NS_USER] = "user",
		[SCAN_NS_NET] = "network",   [SCAN_NS_IPC] = "IPC",   [SCAN_NS_UTS] = "host name",
		[SCAN_NS_CGROUP] = "cgroup", [SCAN_NS_TIME] = "time",
	};

	for (int i = 0; i < _SCAN_NS_COUNT; i++) {
		ino_t ns = tasks_namespace(p->pid, scan_ns_names[i]);

		if (ns && scan->ns[i] && ns != scan->ns[i])
			scan_add_reason(scan, p,
					"has a %s namespace of its own: containers inside a job "
					"cannot move.",
					words[i]);
	}
}

static int check_links(struct scan *scan, const struct scan_proc *p)
{
	static const struct {
		const char *link, *what;
	} links[] = {
		{"cwd", "as its working directory"},
		{"root", "as its root directory"},
		{"exe", "as its program"},
	};
	char name[256];
	int r = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(links); i++) {
		const struct proc_path path = proc_path(p->pid, "%s", links[i].link);
		const ssize_t n = readlink(path.s, name, sizeof(name) - 1);

		if (n < 0)
			return errno == ENOENT ? -ESRCH : -errno;
		name[n] = '\0';
		r = scan_path(scan, p, path.s, name, links[i].what);
	}
	return r;
}

/*
 * criu does not restore the personality, so a program under linux32 would see the machine type
 * change. ADDR_NO_RANDOMIZE, which debuggers set, does not matter once a program runs.
 */
static void check_personality(struct scan *scan, const struct scan_proc *p)
{
	_cleanup_free_ char *text = NULL;

	if (proc_read(p->pid, "personality", &text) == 0 &&
	    number_after(text, "", 16) & ~(unsigned long)ADDR_NO_RANDOMIZE)
		scan_add_reason(scan, p,
				"runs under linux32 or setarch: start it without that command.");
}

/*
 * criu cannot restore a timer_create() timer that signals a thread which has exited. In
 * /proc/PID/timers, "notify: signal/tid.812" names the thread.
 */
static void check_timers(struct scan *scan, const struct scan_proc *p)
{
	static const char key[] = "/tid.";
	_cleanup_free_ char *text = NULL;

	if (proc_read(p->pid, "timers", &text) < 0)
		return;
	for (const char *t = text; (t = strstr(t, key));) {
		const int tid = (int)number_after(t, key, 10);

		t += sizeof(key) - 1;
		if (access(proc_path(p->pid, "task/%d", tid).s, F_OK) < 0 && errno == ENOENT)
			scan_add_reason(
				scan, p,
				"has a timer that signals a thread which has ended: this cannot "
				"move.");
	}
}

static int has_pending_trap(void *arg, pid_t pid, pid_t tid)
{
	_cleanup_free_ char *status = NULL;
	uint64_t pending;
	char name[48];

	snprintf(name, sizeof(name), "task/%d/status", (int)tid);
	if (proc_read(pid, name, &status) < 0)
		return false;
	pending = number_after(status, "\nSigPnd:", 16) | number_after(status, "\nShdPnd:", 16);
	return pending >> (SIGTRAP - 1) & 1;
}

/* criu needs SIGTRAP itself, to run its code in the process. */
static void check_signals(struct scan *scan, const struct scan_proc *p)
{
	if (tasks_each_thread_of(p->pid, has_pending_trap, NULL) > 0)
		scan_add_reason(scan, p,
				"has a SIGTRAP pending: try again when it has taken the signal.");
}

/*
 * A move waits until the child of a vfork() has executed its program, so only a child that takes
 * long is an obstacle. The guest itself deals with one that a signal has stopped.
 */
static void check_vfork(struct scan *scan, const struct scan_proc *p)
{
	const int64_t until = clock_ms() + EXEC_MS;
	struct proc_stat st;

	/* Do not wait if the job stays anyway. */
	while (!scan->result->count && tasks_is_memory_shared(p->pid, p->parent) &&
	       proc_stat(p->pid, &st) == 0 && st.state != 'T') {
		if (clock_ms() > until)
			scan_add_reason(scan, p,
					"shares its parent's memory (vfork): try again when it has "
					"executed a program.");
		(void)poll(NULL, 0, 1);
	}
}

int scan_process(struct scan *scan, const struct scan_proc *p)
{
	pid_t tracer = p->tracer;
	int r;

	if (tracer && !family_helper_is_watcher(tracer)) {
		proc_ns_pid(tracer, &tracer);
		scan_add_reason(scan, p, "is traced by process %d: end the debugger or strace.",
				(int)tracer);
	}
	if (p->pid_ns_depth < scan->init.pid_ns_depth) {
		scan_add_reason(scan, p, "was put into the job from outside: end it.");
		return 0;
	}
	if (p->state == 'Z' && p->threads > 1)
		scan_add_reason(
			scan, p,
			"still has threads after its main thread exited: this cannot move.");
	if (p->state == 'Z' || p->state == 'X')
		return 0;
	check_namespaces(scan, p);
	check_personality(scan, p);
	check_timers(scan, p);
	check_signals(scan, p);
	check_vfork(scan, p);
	r = check_links(scan, p);
	if (r == 0)
		r = scan_fds(scan, p);
	return r < 0 ? r : scan_maps(scan, p);
}

/* ------------------------------------------------------------------ sockets and pipe ends */

static int compare_inodes(const void *a, const void *b)
{
	const struct scan_end *x = a, *y = b;

	return x->ino < y->ino ? -1 : x->ino > y->ino;
}

static void sort_ends(struct scan_end_list *e)
{
	if (e->count)
		qsort(e->list, e->count, sizeof(*e->list), compare_inodes);
}

const struct scan_end *endpoint_find(const struct scan_end_list *ends, uint64_t ino)
{
	struct scan_end key = {.ino = ino};
	struct scan_end *p;

	if (!ends->count)
		return NULL;
	p = bsearch(&key, ends->list, ends->count, sizeof(key), compare_inodes);
	while (p && p > ends->list && p[-1].ino == ino)
		p--;
	return p;
}

static bool process_holds(pid_t pid, const char *link, mode_t end)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	struct stat st;

	(void)proc_fds_open(&f, pid);
	while (proc_fds_next(&f)) {
		/* The mode of the /proc link shows whether it is open for reading or writing. */
		if (proc_fds_is(&f, link) &&
		    (!end ||
		     (fstatat(f.dir, f.name, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_mode & end)))
			return true;
	}
	return false;
}

static bool job_holds(const struct scan *scan, const char *link, mode_t end)
{
	_cleanup_free_ pid_t *list = NULL;
	int n = tasks_list(scan->cgroup, &list);
	bool held = false;

	for (int i = 0; i < n && !held; i++)
		held = process_holds(list[i], link, end);
	return held;
}

/* Searches several times: the descriptor may pass from a process to its child during a search. */
bool scan_is_held(const struct scan *scan, const char *kind, uint64_t ino, mode_t end)
{
	bool held = false;
	char link[64];

	snprintf(link, sizeof(link), "%s:[%" PRIu64 "]", kind, ino);
	for (int i = 0; i < SEARCHES && !held; i++)
		held = job_holds(scan, link, end);
	return held;
}

bool scan_is_stdio(const struct scan *scan, uint64_t ino)
{
	for (size_t i = 0; i < scan->stdio_count; i++) {
		if (scan->stdio[i] == ino)
			return true;
	}
	return scan->is_grafted;
}

int endpoint_copy_fd(const struct scan_end *e)
{
	_cleanup_fd_ int fd = tasks_copy_fd(e->proc.pid, e->fd);
	struct stat st;

	if (fd < 0)
		return fd;
	if (fstat(fd, &st) < 0)
		return -errno;
	/* The process may have closed the descriptor and reused its number. */
	return st.st_ino == e->ino ? steal_fd(&fd) : -EBADF;
}

/* ------------------------------------------------------------------ the job */

static int read_init(struct scan *scan, pid_t init)
{
	int r;

	r = scan_read_process(init, 0, &scan->init);
	if (r < 0)
		return r;
	for (int i = 0; i < _SCAN_NS_COUNT; i++)
		scan->ns[i] = tasks_namespace(init, scan_ns_names[i]);
	if (scan->is_grafted)
		scan->ns[SCAN_NS_PID] = 0;
	scan->own_network = scan->ns[SCAN_NS_NET] != tasks_namespace(getpid(), "net");
	return mount_table_read(&scan->mounts, init);
}

/* The links in /proc of a process that exits during the check fail with EACCES too. */
static bool has_exited(pid_t pid)
{
	struct proc_stat st;
	const int r = proc_stat(pid, &st);

	return r < 0 ? r == -ESRCH : st.state == 'Z' || st.state == 'X';
}

static int check_processes(struct scan *scan)
{
	_cleanup_free_ pid_t *list = NULL;
	struct scan_proc p;
	int n, r;

	n = tasks_list(scan->cgroup, &list);
	if (n < 0)
		return n;
	for (int i = 0; i < n; i++) {
		r = scan_read_process(list[i], scan->init.pid_ns_depth, &p);
		if (r == 0)
			r = scan_process(scan, &p);
		if (r < 0 && r != -ESRCH && !has_exited(list[i]))
			return r;
	}
	sort_ends(&scan->sockets);
	sort_ends(&scan->pipes);
	return 0;
}

static int check_shared_files(struct scan *scan)
{
	struct err e = {0};
	/* The plan of a split covers the other kinds, and any writer would pull the child back. */
	const unsigned int kinds =
		scan->is_grafted ? SHARED_ANY_WRITER : SHARED_DELETED | SHARED_MAPPED | SHARED_PIPE;
	int r = shared_files_check(scan->init.pid, scan->cgroup, kinds | SHARED_READ_MAPPING, &e);

	if (r != -EBUSY)
		return r;
	add_reason(scan->result, e.text);
	return 0;
}

static int check_job(struct scan *scan)
{
	int r = scan_sessions(scan);

	/* Such a family is often large, and the descriptors of all its members would take long. */
	if (r < 0 || scan->result->count)
		return r;
	r = check_processes(scan);
	if (r == 0)
		r = scan_sockets(scan);
	if (r == 0)
		r = scan_pipes(scan);
	return r < 0 ? r : check_shared_files(scan);
}

static int run_scan(struct movable *ret, pid_t init, struct scan scan)
{
	struct movable m = {0};
	int r;

	scan.result = &m;
	r = read_init(&scan, init);
	if (r == 0)
		r = check_job(&scan);
	mount_table_done(&scan.mounts);
	free(scan.sockets.list);
	free(scan.pipes.list);
	if (r < 0)
		movable_done(&m);
	else
		*ret = m;
	return r;
}

int movable_check(struct movable *ret, pid_t init, const char *cgroup, const ino_t *stdio_inodes,
		  size_t stdio_count)
{
	return run_scan(
		ret, init,
		(struct scan){.cgroup = cgroup, .stdio = stdio_inodes, .stdio_count = stdio_count});
}

int movable_check_grafted(struct movable *ret, pid_t init, const char *cgroup)
{
	return run_scan(ret, init, (struct scan){.cgroup = cgroup, .is_grafted = true});
}
