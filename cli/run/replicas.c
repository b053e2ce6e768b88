/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts, replaces and ends the replicas of a service; see replicas.h. */
#include "cli/run/replicas.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/run/deputy.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/job_id.h"
#include "common/safe_text.h"
#include "common/system/child.h"

#define STABLE_MS 5000 /* a copy that has run this long is replaced at once */
#define PAUSE_MS 100   /* after the first early end; it doubles with each further one */
#define PAUSE_MS_MAX 10000
#define EARLY_ENDS_MAX 5

/* In memory that the children share. */
struct replica {
	pid_t pid;          /* of its deputy; 0 = none */
	int64_t at_ms;      /* when it started, or else when it is to start */
	unsigned int early; /* early ends in a row */
	uint64_t job;       /* set by the child once the job runs */
	struct err failure; /* set by the child if the job does not start */
};

struct service {
	struct run_opts opts;
	struct replica *replicas;
	unsigned int running;
	bool has_worked;         /* a copy has been stable */
	bool got_hangup;         /* SIGHUP has been passed on */
	unsigned int end_orders; /* how often the copies were told to end */
	struct deputy_end end;   /* how mosix-run is to end */
};

/* ------------------------------------------------------------------ in the child */

static void prepare_child(unsigned int index)
{
	const int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
	char number[16];

	snprintf(number, sizeof(number), "%u", index + 1);
	if (dup2(null, STDIN_FILENO) < 0 || setenv("MOSIX_REPLICA", number, 1) < 0)
		_exit(RUN_EXIT_FAILED);
}

static int run_replica(const struct run_opts *opts, struct replica *r)
{
	struct deputy *d = deputy_new(opts);
	struct deputy_end end = {0};

	if (!d) {
		err_sys(&r->failure, -ENOMEM, "cannot start a job");
		return RUN_EXIT_FAILED;
	}
	end.exit_status = deputy_start(d, &r->failure);
	if (!end.exit_status) {
		r->job = deputy_result(d).job;
		deputy_set_title(opts->argv[0]);
		end = deputy_run(d);
	}
	deputy_free(d);
	return deputy_end(&end);
}

/* ------------------------------------------------------------------ in the parent */

static void signal_replicas(const struct service *s, int sig)
{
	for (unsigned int i = 0; i < s->opts.replicas; i++)
		if (s->replicas[i].pid)
			kill(s->replicas[i].pid, sig);
}

/* The first order passes @sig on. A further one kills the deputies, and with them the jobs. */
static void end_service(struct service *s, int sig, struct deputy_end end)
{
	if (!s->end_orders++)
		s->end = end;
	signal_replicas(s, s->end_orders > 1 ? SIGKILL : sig);
}

static void start_replica(struct service *s, struct replica *r)
{
	/* The child leaves the terminal's process group, so that each ^C reaches the job once. */
	const struct child_setup setup = {
		.own_group = true, .dies_with_parent = true, .unblock_signals = true};
	pid_t pid;

	*r = (struct replica){.at_ms = clock_ms(), .early = r->early};
	pid = child_fork(&setup, NULL);
	if (pid == 0) {
		prepare_child((unsigned int)(r - s->replicas));
		_exit(run_replica(&s->opts, r));
	}
	if (pid < 0) {
		r->at_ms += PAUSE_MS;
		return;
	}
	r->pid = pid;
	s->running++;
}

static void say_end(const struct service *s, const struct replica *r, int status)
{
	const long number = r - s->replicas + 1;
	struct err failure = r->failure;

	if (!r->job)
		fprintf(stderr, "mosix-run: replica %ld: %s\n", number,
			text_make_safe(failure.text));
	else if (WIFSIGNALED(status))
		fprintf(stderr, "mosix-run: replica %ld (job %s) was ended by signal %d (%s)\n",
			number, jobid_str(r->job).s, WTERMSIG(status), strsignal(WTERMSIG(status)));
	else
		fprintf(stderr, "mosix-run: replica %ld (job %s) has ended with status %d\n",
			number, jobid_str(r->job).s, WEXITSTATUS(status));
}

static void note_stable_replicas(struct service *s)
{
	for (struct replica *r = s->replicas; r < s->replicas + s->opts.replicas; r++) {
		if (r->pid && r->job && clock_ms() - r->at_ms >= STABLE_MS) {
			r->early = 0;
			s->has_worked = true;
		}
	}
}

/* A service that has never worked is given up; one that has is tried for ever. */
static void on_replica_ended(struct service *s, struct replica *r, int status)
{
	const bool early = !r->job || clock_ms() - r->at_ms < STABLE_MS;
	const int64_t pause = (int64_t)PAUSE_MS << (r->early < 8 ? r->early : 8);

	r->pid = 0;
	s->running--;
	/* Many servers reload on SIGHUP. One that dies of it has lost its terminal. */
	if (!s->end_orders && s->got_hangup && WIFSIGNALED(status) && WTERMSIG(status) == SIGHUP)
		end_service(s, SIGHUP, (struct deputy_end){.signal = SIGHUP});
	if (s->end_orders)
		return;
	say_end(s, r, status);
	r->early += early;
	r->at_ms = clock_ms() + (!early ? 0 : pause < PAUSE_MS_MAX ? pause : PAUSE_MS_MAX);
	if (s->has_worked || (r->job && r->early < EARLY_ENDS_MAX))
		return;
	if (r->job)
		fprintf(stderr, "mosix-run: giving up, because the program keeps ending; a server "
				"must stay in the foreground\n");
	end_service(s, SIGTERM,
		    (struct deputy_end){.exit_status = WIFEXITED(status) && WEXITSTATUS(status)
							       ? WEXITSTATUS(status)
							       : RUN_EXIT_FAILED});
}

static void reap_replicas(struct service *s)
{
	int status;
	pid_t pid;

	note_stable_replicas(s);
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
		for (unsigned int i = 0; i < s->opts.replicas; i++)
			if (s->replicas[i].pid == pid)
				on_replica_ended(s, &s->replicas[i], status);
}

/* Starts the replicas that are due. Returns true if another one is due later. */
static bool start_due_replicas(struct service *s)
{
	bool waiting = false;

	for (unsigned int i = 0; !s->end_orders && i < s->opts.replicas; i++) {
		if (!s->replicas[i].pid && s->replicas[i].at_ms <= clock_ms())
			start_replica(s, &s->replicas[i]);
		waiting |= !s->replicas[i].pid;
	}
	return waiting;
}

static void supervise(struct service *s)
{
	static const int handled[] = {SIGCHLD, SIGINT, SIGTERM, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2};
	const struct timespec tick = {.tv_nsec = PAUSE_MS * 1000000L};
	struct sigaction sa;
	sigset_t set;

	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_SIZE(handled); i++)
		if (sigaction(handled[i], NULL, &sa) == 0 && sa.sa_handler != SIG_IGN)
			sigaddset(&set, handled[i]);
	sigprocmask(SIG_BLOCK, &set, NULL);
	while (!s->end_orders || s->running) {
		const int sig = sigtimedwait(&set, NULL, start_due_replicas(s) ? &tick : NULL);

		s->got_hangup |= sig == SIGHUP;
		if (sig == SIGHUP || sig == SIGUSR1 || sig == SIGUSR2)
			signal_replicas(s, sig);
		else if (sig > 0 && sig != SIGCHLD)
			end_service(s, sig, (struct deputy_end){.signal = sig});
		reap_replicas(s);
	}
}

int replicas_run(const struct run_opts *opts)
{
	Mosix__JobNetwork *n = opts->network;
	struct service s = {.opts = *opts};

	s.opts.no_terminal = true;
	s.opts.best = !opts->node && !opts->home;
	/* All their traffic passes through home, which would otherwise draw them together there. */
	s.opts.cpu_bound = !opts->io_bound;
	s.replicas = mmap(NULL, opts->replicas * sizeof(*s.replicas), PROT_READ | PROT_WRITE,
			  /* cppcheck-suppress invalidFunctionArg ; there is no file */
			  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (s.replicas == MAP_FAILED || getrandom(&n->service, sizeof(n->service), 0) < 0) {
		fprintf(stderr, "mosix-run: cannot prepare the replicas: %s\n", strerror(errno));
		return RUN_EXIT_FAILED;
	}
	n->has_service = true;
	n->service |= 1;
	supervise(&s);
	return deputy_end(&s.end);
}
