/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads /proc/PID/status and its neighbours; see processes.h. */
#include "ckpt/movable/processes.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/personality.h>
#include <unistd.h>

#include "ckpt/movable/tree_walks.h"
#include "ckpt/process/family_helpers.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/resumed_sleeps.h"
#include "ckpt/process/tasks.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/number.h"

#define EXEC_MS 1000 /* how long the child of a vfork() may take to execute its program */

static const struct {
	const char *name, *word;
} namespaces[LOOK_NAMESPACES] = {
	{"pid", "process"}, {"mnt", "mount"},     {"user", "user"},     {"net", "network"},
	{"ipc", "IPC"},     {"uts", "host name"}, {"cgroup", "cgroup"}, {"time", "time"},
};

int processes_read_init(struct look *l)
{
	const pid_t init = l->job->init;
	_cleanup_free_ char *status = NULL;
	const int r = proc_read(init, "status", &status);

	if (r < 0)
		return r;
	l->pid_depth = look_pid_depth(status, 0, NULL);
	/* A process that is split off is still in the pid namespace of its family. */
	for (int i = l->job->purpose == PURPOSE_SPLIT; i < LOOK_NAMESPACES; i++)
		l->namespaces[i] = tasks_namespace(init, namespaces[i].name);
	l->has_own_network = tasks_namespace(init, "net") != tasks_namespace(getpid(), "net");
	return mount_table_read(&l->mounts, init);
}

static void check_namespaces(struct look *l, pid_t pid)
{
	for (int i = 0; i < LOOK_NAMESPACES; i++) {
		const ino_t own = tasks_namespace(pid, namespaces[i].name);

		if (own && l->namespaces[i] && own != l->namespaces[i])
			look_report_process(l, RESOURCE_NAMESPACE, pid, namespaces[i].word);
	}
}

/*
 * criu does not restore the personality, so a program under linux32 would see the machine type
 * change. ADDR_NO_RANDOMIZE, which debuggers set, does not matter once a program runs.
 */
static void check_personality(struct look *l, pid_t pid)
{
	_cleanup_free_ char *text = NULL;

	if (proc_read(pid, "personality", &text) == 0 &&
	    number_after(text, "", 16) & ~(unsigned long)ADDR_NO_RANDOMIZE)
		look_report_process(l, RESOURCE_PERSONALITY, pid, NULL);
}

/*
 * criu cannot restore a timer_create() timer that signals a thread which has exited. In
 * /proc/PID/timers, "notify: signal/tid.812" names the thread.
 */
static void check_timers(struct look *l, pid_t pid)
{
	static const char key[] = "/tid.";
	_cleanup_free_ char *text = NULL;

	if (proc_read(pid, "timers", &text) < 0)
		return;
	for (const char *t = text; (t = strstr(t, key)); t += sizeof(key) - 1) {
		const int tid = (int)number_after(t, key, 10);

		if (!path_exists(proc_path(pid, "task/%d", tid).s) && errno == ENOENT)
			look_report_process(l, RESOURCE_ORPHAN_TIMER, pid, NULL);
	}
}

/* criu needs SIGTRAP itself, to run its code in the process. */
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

/*
 * A move waits until the child of a vfork() has executed its program, so only a child that takes
 * long is an obstacle. The guest itself deals with one that a signal has stopped.
 */
static void check_slow_vfork(struct look *l, pid_t pid, pid_t parent)
{
	const int64_t until = clock_ms() + EXEC_MS;
	struct proc_stat st;

	/* Do not wait if the job stays anyway. */
	while (!l->result->count && tasks_is_memory_shared(pid, parent) &&
	       proc_stat(pid, &st) == 0 && st.state != 'T') {
		if (clock_ms() > until) {
			look_report_process(l, RESOURCE_SLOW_VFORK, pid, NULL);
			return;
		}
		(void)poll(NULL, 0, 1);
	}
}

static int check_status(struct look *l, pid_t pid)
{
	_cleanup_free_ char *status = NULL;
	const int r = proc_read(pid, "status", &status);
	struct err number;
	pid_t tracer;

	if (r < 0)
		return r;
	tracer = (pid_t)number_after(status, "\nTracerPid:", 10);
	if (tracer && !family_helper_is_tracer(tracer)) {
		(void)proc_ns_pid(tracer, &tracer);
		err_set(&number, 0, "%d", (int)tracer);
		look_report_process(l, RESOURCE_TRACER, pid, number.text);
	}
	if (look_pid_depth(status, 0, NULL) < l->pid_depth) {
		look_report_process(l, RESOURCE_OUTSIDER, pid, NULL);
		return 1;
	}
	if (strstr(status, "\nState:\tZ") && number_after(status, "\nThreads:", 10) > 1)
		look_report_process(l, RESOURCE_LONE_THREADS, pid, NULL);
	if (strstr(status, "\nState:\tZ") || strstr(status, "\nState:\tX"))
		return 1;
	check_namespaces(l, pid);
	check_personality(l, pid);
	if (l->job->is_at_home && l->job->keeps_numbers && inject_find_site(pid).is_32bit)
		look_report_process(l, RESOURCE_32BIT, pid, NULL);
	check_timers(l, pid);
	if (tasks_each_thread_of(pid, has_pending_trap, NULL) > 0)
		look_report_process(l, RESOURCE_PENDING_TRAP, pid, NULL);
	check_slow_vfork(l, pid, (pid_t)number_after(status, "\nPPid:", 10));
	return 0;
}

/*
 * mosix-watcher traces a process from its execve() until it has decided. One that is to leave, then
 * or by a split, executes the deputy as soon as it gets a CPU, from code that may lie in its vDSO.
 */
static bool may_become_deputy(pid_t pid)
{
	_cleanup_free_ char *status = NULL;

	return proc_read(pid, "status", &status) == 0 &&
	       (number_after(status, "\nTracerPid:", 10) || inject_is_in_vdso_margin(pid));
}

/*
 * criu restores the controlling terminal of a session only for its leader; ckpt/preload/restore/
 * mends that for the job's own session. A process without that terminal has no job control, which
 * seldom matters unless the session has several process groups.
 */
static void check_job_control(struct look *l, pid_t pid)
{
	const pid_t session = getsid(pid);
	struct proc_stat st;

	if (session == l->job->init || session == pid || proc_stat(pid, &st) < 0 ||
	    !st.has_terminal || st.state == 'Z')
		return;
	l->result->has_job_control = true;
	if (getpgid(pid) != session)
		look_report_process(l, RESOURCE_JOB_CONTROL, pid, NULL);
}

/* criu saves such a process, but then finds no number for the descriptor of its terminal. */
static void check_bare_leader(struct look *l, struct job_process *p)
{
	const pid_t pid = process_pid(p);
	struct holding *first = NULL;
	struct proc_stat st;

	if (pid != l->job->init && getsid(pid) == pid && process_list(p, HOLDS_DESCRIPTOR) == 0 &&
	    !process_next(p, HOLDS_DESCRIPTOR, &first) && proc_stat(pid, &st) == 0 &&
	    st.has_terminal && st.state != 'Z')
		look_report_process(l, RESOURCE_BARE_LEADER, pid, NULL);
}

static int has_unknown_sleep(void *arg, pid_t pid, pid_t tid)
{
	return resumed_sleep_is_unknown(tid);
}

int processes_check(struct look *l, struct job_process *p)
{
	const pid_t pid = process_pid(p);

	if (look_wants(l, RESOURCE_BARE_LEADER))
		check_bare_leader(l, p);
	if (look_wants(l, RESOURCE_RESUMED_SLEEP) &&
	    tasks_each_thread_of(pid, has_unknown_sleep, nullptr) > 0)
		look_report_process(l, RESOURCE_RESUMED_SLEEP, pid, nullptr);
	if (look_wants(l, RESOURCE_JOB_CONTROL))
		check_job_control(l, pid);
	if (look_wants(l, RESOURCE_WATCHED_START) && l->job->is_in_family && may_become_deputy(pid))
		look_report_process(l, RESOURCE_WATCHED_START, pid, NULL);
	return look_wants_any(l, RESOURCE_TRACER, RESOURCE_SLOW_VFORK) ? check_status(l, pid) : 0;
}

/* ------------------------------------------------------------------ all processes */

/* criu cannot stop a parent until its vfork() child has executed a program. */
static void check_vforks(struct look *l)
{
	struct movable *m = l->result;
	struct proc_stat st;
	pid_t child = 0;

	for (struct job_process *p = NULL; snapshot_next_process(l->snapshot, &p);) {
		if (proc_stat(process_pid(p), &st) < 0 || st.state == 'Z')
			continue;
		m->faults += st.faults;
		if (!child && snapshot_has_process(l->snapshot, st.parent) &&
		    tasks_is_memory_shared(process_pid(p), st.parent))
			child = process_pid(p);
	}
	/* A busy shell is often in vfork(), which must not hide a reason that lasts. */
	if (!child || m->is_walking || m->first == RESOURCE_WRITE_LOCK ||
	    m->first == RESOURCE_DIRECTORY_LOCK)
		return;
	look_clear(m);
	look_report_process(l, RESOURCE_VFORK, child, NULL);
}

static void check_last_calls(struct look *l)
{
	static const enum resource kinds[] = {[WALK_PERHAPS_BEGUN] = RESOURCE_WALK_DOUBT,
					      [WALK_AT_FILE] = RESOURCE_WALK_AT_FILE,
					      [WALK_BEGUN] = RESOURCE_WALK_BEGUN};
	enum walk_begun most = WALK_NOT_BEGUN;
	pid_t pid = 0;

	for (struct job_process *p = NULL;
	     most != WALK_BEGUN && snapshot_next_process(l->snapshot, &p);) {
		const enum walk_begun begun = walk_begun(process_pid(p));

		if (begun > most) {
			most = begun;
			pid = process_pid(p);
		}
	}
	if (pid)
		look_report_process(l, kinds[most], pid, NULL);
}

void processes_check_moment(struct look *l)
{
	if (look_wants(l, RESOURCE_VFORK))
		check_vforks(l);
	if (look_wants_any(l, RESOURCE_WALK_BEGUN, RESOURCE_WALK_DOUBT) && l->job->is_frozen &&
	    !look_is_done(l))
		check_last_calls(l);
}

/* criu saves a page once for each process that shares it since a fork, and a resume holds all. */
void processes_check_image_size(struct look *l)
{
	uint64_t image_kib = 0, own_kib = 0, shared_kib = 0,
		 max_kib = l->job->parked_bytes_max >> 10;
	struct err text;

	for (struct job_process *p = NULL; snapshot_next_process(l->snapshot, &p);) {
		_cleanup_free_ char *sums = NULL;

		if (proc_read(process_pid(p), "smaps_rollup", &sums) < 0)
			continue;
		image_kib +=
			number_after(sums, "\nAnonymous:", 10) + number_after(sums, "\nSwap:", 10);
		own_kib += number_after(sums, "\nPss_Anon:", 10) +
			   number_after(sums, "\nSwapPss:", 10);
		shared_kib += number_after(sums, "\nPss_Shmem:", 10);
	}
	/* The node has counted such pages for each process too, but will free them only once. */
	max_kib -= MIN(max_kib, image_kib - MIN(image_kib, own_kib));
	if (image_kib + shared_kib <= max_kib)
		return;
	err_set(&text, 0, "%s would need %lu MiB to resume; its node can grant %lu MiB",
		image_kib > own_kib + own_kib / 8 ? "its processes share memory since a fork, and"
						  : "it",
		(image_kib + shared_kib) >> 10, max_kib >> 10);
	look_report(l, RESOURCE_LARGE_IMAGE, NULL, text.text);
}
