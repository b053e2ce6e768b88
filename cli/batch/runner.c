/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Forks a deputy for each line while slots are free. That deputy queues the job and waits with it,
 * so the job ends if we die. Collects the results, and handles retries, --fail-fast and signals.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "cli/base/daemon_client.h"
#include "cli/batch/batch.h"
#include "cli/batch/output_dir.h"
#include "cli/run/advice/mount_edges.h"
#include "cli/run/deputy.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/system/child.h"

#define TICK_MS 200
/* A deputy gets SIGKILL if it has not ended this long after SIGTERM. */
#define KILL_MS 5000

/* The slots are in memory that the deputies share. */
struct batch_slot {
	pid_t pid; /* 0 = free */
	struct batch_line *line;
	/* The deputy writes the rest. */
	uint64_t job;
	bool has_begun, lost, awaits_daemon;
	char text[ERR_MAX]; /* why the job is lost, did not start, or lost its output */
};

bool batch_line_needs_home(const struct batch *b, const struct batch_line *l)
{
	char *const argv[] = {l->text, NULL};

	return b->opts.run.no_tether && !b->opts.run.home && mount_edges_matter(argv);
}

struct run_opts batch_line_options(const struct batch *b, const struct batch_line *l,
				   char *argv[BATCH_ARGC + 1])
{
	const struct queue_options *job = &b->opts.job;
	struct run_opts o = b->opts.run;

	argv[0] = (char *)"/bin/sh";
	argv[1] = (char *)"-c";
	argv[2] = l->text;
	argv[3] = NULL;
	o.message_prefix = "mosix-batch";
	o.name = b->opts.name;
	o.home |= !b->opts.nodes && batch_line_needs_home(b, l);
	o.best = o.or_home = !job->queue && !o.home && !o.spread;
	o.any_cpu = b->opts.nodes;
	o.queue = job->queue ? (Mosix__QueueOptions *)&job->message : NULL;
	o.memory = job->memory;
	o.time_limit = job->time_limit;
	o.on_end = job->on_end;
	o.no_terminal = true;
	o.inherits = false;
	o.verbose = b->opts.verbose;
	o.argv = argv;
	o.argc = BATCH_ARGC;
	return o;
}

/* ------------------------------------------------------------------------- in the child */

/* Replaces @fd, which is open: main() has occupied all standard descriptors. */
static int open_as(const char *path, int fd, int flags)
{
	int f = open(path, flags | O_CLOEXEC, 0666);

	if (f < 0)
		return -errno;
	if (dup2(f, fd) < 0)
		return -errno;
	close(f);
	return 0;
}

static int set_stdio(const struct batch *b, const struct batch_line *l)
{
	int flags = O_WRONLY | O_CREAT | O_TRUNC | O_APPEND;
	char path[PATH_MAX];
	int r;

	r = open_as("/dev/null", STDIN_FILENO, O_RDONLY);
	if (r < 0)
		return r;
	batch_output_path(b, l, "out", path);
	r = open_as(path, STDOUT_FILENO, flags);
	if (r < 0)
		return r;
	batch_output_path(b, l, "err", path);
	return open_as(path, STDERR_FILENO, flags);
}

static struct deputy_end run_deputy(struct deputy *d, struct batch_slot *s)
{
	struct err e = {0};
	const int status = deputy_start(d, &e);
	struct deputy_result o = deputy_result(d);
	struct deputy_end end;

	s->job = o.waiting_job;
	/* Its user has killed the waiting job, so --retry must not bring it back. */
	if (o.start_signal)
		return (struct deputy_end){.signal = o.start_signal};
	if (status) {
		s->lost = true;
		snprintf(s->text, sizeof(s->text), "%s", e.text);
		return (struct deputy_end){.exit_status = status};
	}
	s->job = o.job;
	s->has_begun = true;
	end = deputy_run(d);
	o = deputy_result(d);
	s->lost = o.is_lost || o.own_error;
	if (s->lost)
		snprintf(s->text, sizeof(s->text), "%s",
			 o.is_lost && o.text ? o.text : "its deputy failed");
	else if (o.output_error)
		snprintf(s->text, sizeof(s->text), "cannot write its output: %s",
			 strerror(-o.output_error));
	return end;
}

static int run_line_in_child(const struct batch *b, const struct batch_line *l,
			     struct batch_slot *s)
{
	char *argv[BATCH_ARGC + 1];
	struct run_opts opts = batch_line_options(b, l, argv);
	struct deputy_end end;
	struct deputy *d;
	int r = set_stdio(b, l);

	if (r < 0) {
		s->lost = true;
		snprintf(s->text, sizeof(s->text), "cannot write to %.256s: %s", b->dir,
			 strerror(-r));
		return RUN_EXIT_FAILED;
	}
	opts.allowed = b->nodes;
	opts.awaits_daemon = b->has_had_daemon ? &s->awaits_daemon : NULL;
	d = deputy_new(&opts);
	if (!d) {
		s->lost = true;
		snprintf(s->text, sizeof(s->text), "cannot start a job: out of memory");
		return RUN_EXIT_FAILED;
	}
	end = run_deputy(d, s);
	deputy_free(d);
	return deputy_end(&end);
}

/* ------------------------------------------------------------------------ in the parent */

static int start_line(struct batch *b, struct batch_slot *s, struct batch_line *l)
{
	/* In a process group of its own, the child does not get the ^C that is for the parent. */
	const struct child_setup setup = {
		.own_group = true, .dies_with_parent = true, .unblock_signals = true};
	pid_t pid;

	*s = (struct batch_slot){.line = l};
	fflush(NULL);
	pid = child_fork(&setup, NULL);
	if (pid < 0)
		return pid;
	if (pid == 0) {
		/* Let the lock end with the parent, so that a rerun after a kill need not wait. */
		fd_close(b->state_fd);
		_exit(run_line_in_child(b, l, s));
	}
	s->pid = pid;
	l->state = LINE_RUNNING;
	l->tries++;
	b->busy++;
	return 0;
}

static struct batch_line *next_line(struct batch *b)
{
	while (b->next < b->count && b->lines[b->next].state != LINE_WAITING)
		b->next++;
	return b->next < b->count ? &b->lines[b->next] : NULL;
}

static int fill_slots(struct batch *b, struct err *e)
{
	for (unsigned int i = 0; i < b->at_once && !b->stop_level; i++) {
		struct batch_line *l;
		int r;

		if (b->slots[i].pid)
			continue;
		l = next_line(b);
		if (!l)
			break;
		r = l->tries ? 0 : output_dir_prepare(b, l, e);
		if (r < 0)
			return r;
		r = start_line(b, &b->slots[i], l);
		/* Out of processes: try again when a running job has ended. */
		if (r == -EAGAIN && b->busy)
			break;
		if (r < 0)
			return err_sys(e, r, "cannot start line %zu", l->number);
	}
	return 0;
}

static void say_failure(struct batch *b, const struct batch_line *l, const struct batch_slot *s)
{
	if (l->lost)
		batch_say(b, "line %zu is lost: %s", l->number, s->text);
	else if (s->text[0])
		batch_say(b, "line %zu failed: %s", l->number, s->text);
	else if (WIFSIGNALED(l->status))
		batch_say(b, "line %zu was ended by signal %d (%s)", l->number, WTERMSIG(l->status),
			  strsignal(WTERMSIG(l->status)));
	else
		batch_say(b, "line %zu failed with status %d", l->number, WEXITSTATUS(l->status));
}

static void end_jobs(struct batch *b, int sig)
{
	for (unsigned int i = 0; i < b->at_once; i++)
		if (b->slots[i].pid)
			kill(b->slots[i].pid, sig);
}

static int line_ended(struct batch *b, struct batch_slot *s, int status, struct err *e)
{
	struct batch_line *l = s->line;
	int r;

	s->pid = 0;
	b->busy--;
	/* We have taken it out of the queue. */
	if (b->stop_level && !s->has_begun && !s->lost && l->tries == 1) {
		l->state = LINE_WAITING;
		return 0;
	}
	l->status = status;
	l->job = s->job;
	b->has_had_daemon |= s->job != 0;
	l->lost = s->lost;
	if (l->lost && l->tries <= b->opts.retry && !b->stop_level) {
		batch_say(b, "line %zu is started again: %s", l->number, s->text);
		l->state = LINE_WAITING;
		b->next = (size_t)(l - b->lines) < b->next ? (size_t)(l - b->lines) : b->next;
		return 0;
	}
	l->state = LINE_ENDED;
	if (batch_line_succeeded(l)) {
		b->succeeded++;
		return batch_output_line(b, l, e);
	}
	b->failed++;
	r = batch_output_line(b, l, e);
	if (b->stop_level < 2)
		say_failure(b, l, s);
	if (b->opts.fail_fast && b->stop_level < 2) {
		b->stop_level = 2;
		end_jobs(b, SIGTERM);
	}
	return r;
}

static int reap_deputies(struct batch *b, struct err *e)
{
	int status, r = 0;
	pid_t pid;

	while (r == 0 && (pid = waitpid(-1, &status, WNOHANG)) > 0)
		for (unsigned int i = 0; i < b->at_once; i++)
			if (b->slots[i].pid == pid) {
				r = line_ended(b, &b->slots[i], status, e);
				break;
			}
	return r;
}

static unsigned int count_running(const struct batch *b)
{
	unsigned int count = 0;

	for (unsigned int i = 0; i < b->at_once; i++)
		count += b->slots[i].pid && b->slots[i].has_begun;
	return count;
}

/*
 * Takes our waiting jobs out of the queue, and returns their number. Only mosixd knows which ones
 * still wait. A deputy may submit later, so each tick repeats this.
 */
static size_t withdraw_waiting(const struct batch *b)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_SIGNAL_WAITING);
	_cleanup_(msg_freep) Mosix__Reply *reply = NULL;
	uint64_t deputies[BATCH_AT_ONCE_MAX];
	struct err e;

	q.has_signal = true;
	q.signal = SIGTERM;
	q.targets = deputies;
	for (unsigned int i = 0; i < b->at_once; i++)
		if (b->slots[i].pid && !b->slots[i].has_begun)
			deputies[q.n_targets++] = (uint64_t)b->slots[i].pid;
	return q.n_targets && client_ask_once(&q, &reply, &e) == 0 ? reply->n_targets : 0;
}

/* The first ^C lets the running jobs finish. A second ^C, or any other signal, ends them. */
static void on_stop_signal(struct batch *b, int sig)
{
	size_t running;

	b->signal = sig;
	b->stop_level = sig == SIGINT && b->stop_level == 0 ? 1 : 2;
	running = b->stop_level == 1 ? b->busy - withdraw_waiting(b) : 0;
	if (running)
		batch_say(b, "no more lines are started; %zu still run (^C again ends them)",
			  running);
	if (b->stop_level == 2)
		end_jobs(b, SIGTERM);
}

static void wait_signals(struct batch *b, const sigset_t *set)
{
	struct timespec t = {.tv_nsec = TICK_MS * 1000000};
	int sig = sigtimedwait(set, NULL, &t);

	if (sig > 0 && sig != SIGCHLD)
		on_stop_signal(b, sig);
}

static void tell_of_waiting(struct batch *b)
{
	bool awaits_daemon = false;

	for (unsigned int i = 0; i < b->at_once; i++)
		awaits_daemon |= b->slots[i].pid && b->slots[i].awaits_daemon;
	if (awaits_daemon && !b->awaits_daemon)
		batch_say(b, "waiting for mosixd, which has stopped on this node");
	b->awaits_daemon = awaits_daemon;
}

static int run_until_done(struct batch *b, const sigset_t *set, struct err *e)
{
	int64_t ending = 0;
	int r = 0;

	while (r == 0) {
		r = fill_slots(b, e);
		if (r < 0 || (!b->busy && (b->stop_level || !next_line(b))))
			break;
		tell_of_waiting(b);
		if (b->stop_level == 1)
			(void)withdraw_waiting(b);
		batch_progress(b, count_running(b));
		wait_signals(b, set);
		r = reap_deputies(b, e);
		if (b->stop_level == 2 && !ending)
			ending = clock_ms() + KILL_MS;
		if (ending && clock_ms() > ending)
			end_jobs(b, SIGKILL);
	}
	return r;
}

int batch_run(struct batch *b, struct err *e)
{
	static const int asked[] = {SIGCHLD, SIGINT, SIGTERM, SIGHUP, SIGQUIT};
	sigset_t set;
	int r;

	b->slots = mmap(NULL, b->at_once * sizeof(*b->slots), PROT_READ | PROT_WRITE,
			/* cppcheck-suppress invalidFunctionArg ; there is no file */
			MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (b->slots == MAP_FAILED)
		return err_sys(e, -errno, "cannot prepare for %u jobs", b->at_once);
	sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_SIZE(asked); i++)
		sigaddset(&set, asked[i]);
	sigprocmask(SIG_BLOCK, &set, NULL);
	r = run_until_done(b, &set, e);
	if (r < 0) {
		/* mosix-batch itself has failed. Killing the deputies ends their jobs. */
		end_jobs(b, SIGKILL);
		while (wait(NULL) > 0)
			;
	}
	munmap(b->slots, b->at_once * sizeof(*b->slots));
	return r < 0 ? r : batch_output_rest(b, e);
}
