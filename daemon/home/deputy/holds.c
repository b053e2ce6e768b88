/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives each hold a thread of its own as the tracer; see holds.h. ptrace() waits while its target
 * is in execve(), so a user could otherwise block the loop, or the holds of others.
 */
#include "daemon/home/deputy/holds.h"

#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <uthash.h>

#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/watchers.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "job/watcher/deputy_call.h"

#define STACK_BYTES (256u << 10) /* enough for the sanitizers */
#define ENTRIES_MAX 16           /* in /proc/PID/task of a deputy */
#define NAP_MAX_MS 1000

/* The tracer frees this after its release. */
struct hold {
	uint64_t job;
	pid_t pid, tid;
	int socket; /* the deputy's connection while @hangups has it (borrowed); else -1 */
	bool is_kept;
	atomic_bool is_zombie;
	sem_t released;
	UT_hash_handle hh;
};

static struct hold *holds;
/* An epoll descriptor. The loop misses the end of a connection that a full link keeps unread. */
static struct ev_io hangups;

/*
 * Returns when the thread is a zombie, or at the release: a user's thread need never exit. A stop
 * of the deputy may catch it first.
 */
static void await_zombie(struct hold *h)
{
	for (int nap_ms = 1;; nap_ms = MIN(2 * nap_ms, NAP_MAX_MS)) {
		const struct timespec until = clock_deadline(nap_ms);
		siginfo_t info = {0};

		if (sem_clockwait(&h->released, CLOCK_MONOTONIC, &until) == 0) {
			sem_post(&h->released);
			return;
		}
		if (waitid(P_PID, (id_t)h->tid, &info, WEXITED | WNOHANG | WNOWAIT | __WALL) < 0)
			return;
		if (info.si_code == CLD_TRAPPED) {
			(void)thread_resume(h->tid, info.si_status >> 8 ? 0 : info.si_status);
		} else if (info.si_pid) {
			h->is_zombie = true;
			return;
		}
	}
}

/* The end of this thread lets go of the traced one. */
static void *trace(void *arg)
{
	struct hold *h = arg;
	const bool is_traced = thread_seize(h->tid, 0) == 0;

	(void)tgkill(h->pid, h->tid, DEPUTY_END_THREAD_SIGNAL);
	if (is_traced)
		await_zombie(h);
	while (sem_wait(&h->released) < 0)
		;
	free(h);
	return NULL;
}

static bool start_tracer(struct hold *h)
{
	pthread_attr_t attr;
	pthread_t thread;
	sigset_t all;
	bool is_started;

	sigfillset(&all);
	pthread_attr_init(&attr);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	pthread_attr_setstacksize(&attr, STACK_BYTES);
	is_started = pthread_attr_setsigmask_np(&attr, &all) == 0 &&
		     pthread_create(&thread, &attr, trace, h) == 0;
	pthread_attr_destroy(&attr);
	return is_started;
}

/* Returns our number for the thread that @c has offered, or 0 if it has no such thread. */
static pid_t find_thread(const struct client *c)
{
	const pid_t pid = c->process.pid;
	_cleanup_dir_ DIR *threads = NULL;
	const struct dirent *e;

	if (c->hold_thread <= 0 || pid <= 0)
		return 0;
	if (!c->inside)
		return c->hold_thread != pid && tgkill(pid, c->hold_thread, 0) == 0 ? c->hold_thread
										    : 0;
	if (fd_opendir(AT_FDCWD, proc_path(pid, "task").s, &threads) < 0)
		return 0;
	for (int i = 0; i < ENTRIES_MAX && (e = readdir(threads)); i++) {
		const pid_t tid = (pid_t)number_after(e->d_name, "", 10);
		pid_t inner;

		if (tid > 0 && tid != pid && proc_ns_pid(tid, &inner) == 0 &&
		    inner == c->hold_thread)
			return tid;
	}
	return 0;
}

static void on_hangup(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct epoll_event event;

	while (epoll_wait(w->fd, &event, 1, 0) == 1) {
		struct job *j = jobs_find(w->data, event.data.u64);

		if (j && hold_check(j, true))
			job_note_dead_deputy(j);
	}
}

static void watch(struct mosixd *d, struct hold *h, int socket)
{
	struct epoll_event event = {.events = EPOLLRDHUP | EPOLLONESHOT, .data.u64 = h->job};

	if (!ev_is_active(&hangups)) {
		const int fd = epoll_create1(EPOLL_CLOEXEC);

		if (fd < 0)
			return;
		reader_start(d->loop, &hangups, on_hangup, d, fd);
	}
	if (epoll_ctl(hangups.fd, EPOLL_CTL_ADD, socket, &event) == 0)
		h->socket = socket;
}

static void unwatch(struct hold *h)
{
	if (h->socket >= 0)
		(void)epoll_ctl(hangups.fd, EPOLL_CTL_DEL, h->socket, NULL);
	h->socket = -1;
}

static struct hold *find(uint64_t job)
{
	struct hold *h;

	HASH_FIND(hh, holds, &job, sizeof(job), h);
	return h;
}

void hold_take(struct job *j, const struct client *c)
{
	const pid_t tid = j->deputy.pidfd < 0 || job_has_ended(j) ? 0 : find_thread(c);
	struct hold *h;

	hold_release(j);
	h = tid ? malloc(sizeof(*h)) : NULL;
	if (!h)
		return;
	*h = (struct hold){.job = j->id, .pid = c->process.pid, .tid = tid, .socket = -1};
	if (sem_init(&h->released, 0, 0) < 0 || !start_tracer(h)) {
		log_warn("Job %s may outlive its deputy for a moment: cannot start a thread",
			 jobid_str(j->id).s);
		(void)tgkill(h->pid, tid, DEPUTY_END_THREAD_SIGNAL);
		free(h);
		return;
	}
	HASH_ADD(hh, holds, job, sizeof(h->job), h);
	watch(j->d, h, client_fd(c));
}

void hold_end(uint64_t job)
{
	struct hold *h = find(job);

	if (!h)
		return;
	unwatch(h);
	HASH_DEL(holds, h);
	/* Any thread may reap it, so neither the deputy nor criu has to wait for the tracer. */
	if (h->is_zombie)
		(void)waitpid(h->tid, NULL, WNOHANG | __WALL);
	sem_post(&h->released);
}

void hold_release(struct job *j)
{
	const struct hold *h = find(j->id);

	if (h && !h->is_kept)
		hold_end(j->id);
}

void hold_keep(const struct job *j)
{
	struct hold *h = find(j->id);

	if (!h)
		return;
	unwatch(h); /* a dropped job does not tell us when its connection is closed */
	h->is_kept = true;
}

/* A process that exits gives up its memory before it closes its descriptors. */
static bool is_exiting(pid_t pid)
{
	_cleanup_free_ char *pages = NULL;

	return proc_read(pid, "statm", &pages) == 0 && pages[0] == '0';
}

bool hold_check(struct job *j, bool has_hung_up)
{
	struct hold *h = find(j->id);

	if (h && has_hung_up)
		unwatch(h);
	if (!h || j->deputy.pidfd < 0)
		return false;
	if (is_exiting(h->pid))
		return true;
	if (has_hung_up)
		hold_release(j);
	return false;
}
