/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Forwards the deputy's signals to its job; see signals.h. */
#include "cli/run/deputy/signals.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cli/run/deputy/job_start.h"
#include "cli/run/user/group_witness.h"
#include "cli/run/user/signal_bit.h"
#include "common/clock.h"
#include "common/fd.h"
#include "job/init/init.h"
#include "job/watcher/deputy_call.h"

/* How long a signal waits for the news that the job has started. */
#define HOLD_MS 1000
/* How long a SIGKILL waits for the child's end and its output, which nobody may be reading. */
#define KILL_WAIT_MS 3000

struct signals {
	struct signals_parts parts;

	sigset_t caller_mask;
	int64_t held_since_ms; /* when a signal was first seen to wait for the start; 0 = none */
	struct group_witness witness;
	int fd;           /* a signalfd */
	uint64_t ignored; /* by the caller */
	uint64_t forwarded;
	bool has_news;
	int64_t kill_deadline_ms;
};

struct signals *signals_new(struct signals_parts parts)
{
	struct signals *s = malloc(sizeof(*s));

	if (!s)
		return NULL;
	*s = (struct signals){.parts = parts, .fd = -1};
	sigprocmask(SIG_SETMASK, NULL, &s->caller_mask);
	return s;
}

void signals_free(struct signals *s)
{
	if (!s)
		return;
	group_witness_stop(&s->witness);
	fd_close(s->fd);
	free(s);
}

/*
 * We take all signals. The job starts by ignoring what the caller ignores (nohup, "&" in a script),
 * but may install a handler. A real crash ends us although its signal is blocked.
 */
void signals_hold(void)
{
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
}

void signals_release(const struct signals *s)
{
	sigprocmask(SIG_SETMASK, &s->caller_mask, NULL);
}

void signals_release_late(struct signals *s)
{
	sigset_t set;

	if (sigpending(&set) < 0 || sigdelset(&set, SIGCONT) < 0 || sigdelset(&set, SIGCHLD) < 0 ||
	    sigisemptyset(&set))
		return;
	if (!s->held_since_ms)
		s->held_since_ms = clock_ms();
	if (clock_ms() - s->held_since_ms < HOLD_MS)
		return;
	/* Home stops the job if we get SIGSTOP meanwhile, so keep the SIGCONT for deputy_run(). */
	set = s->caller_mask;
	sigaddset(&set, SIGCONT);
	sigprocmask(SIG_SETMASK, &set, NULL);
}

int signals_take(struct signals *s)
{
	sigset_t set;

	sigfillset(&set);
	s->ignored = job_start_ignored_signals();
	/* We block SIGPIPE too, because SIG_IGN would discard one that is pending. */
	if (sigprocmask(SIG_BLOCK, &set, NULL) < 0)
		return -errno;
	s->fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	return s->fd < 0 ? -errno : 0;
}

int signals_fd(const struct signals *s)
{
	return s->fd;
}

uint64_t signals_forwarded(const struct signals *s)
{
	return s->forwarded;
}

bool signals_take_news(struct signals *s)
{
	const bool has_news = s->has_news;

	s->has_news = false;
	return has_news;
}

/* ----------------------------------------------------------------------- our process group */

void signals_watch_group(struct signals *s)
{
	group_witness_start(&s->witness);
}

void signals_unwatch_group(struct signals *s)
{
	group_witness_stop(&s->witness);
}

void signals_note_main_ended(const struct signals *s)
{
	group_witness_kill(&s->witness);
}

/* The job signals its own processes, so we must not forward our copy of the signal. */
int signals_kill_group(struct signals *s, int sig)
{
	sigset_t one, before;
	int r;

	if (!sig)
		return 0;
	sigemptyset(&one);
	sigaddset(&one, sig);
	sigprocmask(SIG_BLOCK, &one, &before);
	r = kill(0, sig) < 0 ? -errno : 0;
	(void)sigtimedwait(&one, NULL, &(struct timespec){0});
	sigprocmask(SIG_SETMASK, &before, NULL);
	(void)group_witness_saw(&s->witness, sig);
	return r;
}

/* ------------------------------------------------------------------------------ forwarding */

/*
 * Forwards a signal over the job link. Without a path the signal waits for the next one, because
 * mosixd has no better way to reach the job.
 */
static void forward_signal(struct signals *s, int sig, bool group)
{
	unsigned int arg = (unsigned int)sig | (group ? LINK_SIGNAL_GROUP : 0);

	s->forwarded |= signal_bit(sig);
	s->has_news = true;
	if (endpoint_control_put(s->parts.ep, LINK_SIGNAL, (uint16_t)arg, NULL, 0) < 0)
		connection_signal(s->parts.connection, sig);
}

static void restore_terminal_and_die(struct signals *s, int sig)
{
	sigset_t one;

	terminal_set_cooked(s->parts.terminal);
	signal(sig, SIG_DFL);
	sigemptyset(&one);
	sigaddset(&one, sig);
	raise(sig);
	sigprocmask(SIG_UNBLOCK, &one, NULL);
}

/*
 * True if we run inside a job whose mosix-init ends it. Our job is a part of that one. If we are
 * its program, a SIGTERM may also be for us alone; the witness then has none.
 */
static bool is_end_of_outer_job(const struct signalfd_siginfo *info)
{
	return info->ssi_signo == SIGTERM && info->ssi_pid == 1 &&
	       access(INIT_STATE_FILE, F_OK) == 0;
}

static void on_signal(struct signals *s, const struct signalfd_siginfo *info)
{
	const bool is_kill =
		s->parts.opts->automatic &&
		deputy_call_is_kill((int)info->ssi_signo, info->ssi_code, info->ssi_int);
	const int sig = is_kill ? SIGKILL : (int)info->ssi_signo;
	bool typed = info->ssi_code == SI_KERNEL;
	const bool ignored = s->ignored & signal_bit(sig);
	const bool has_ended = home_news(s->parts.home)->has_ended;
	bool group;

	if ((sig == SIGPIPE || sig == SIGXFSZ) && (pid_t)info->ssi_pid == getpid())
		return; /* from a write() of ours */
	if (sig == SIGCONT) {
		if (info->ssi_code != SI_QUEUE || info->ssi_int != DEPUTY_STAY_AWAKE)
			job_control_on_continued(s->parts.job_control);
		return;
	}
	if (sig == SIGWINCH)
		terminal_tell_size(s->parts.terminal);
	/* The kernel sends these two about our own terminal and children. */
	if ((sig == SIGWINCH || sig == SIGCHLD) && (info->ssi_code > 0 || has_ended))
		return;
	/* The job has ended and only undelivered output is left: take the signal ourselves. */
	if (has_ended) {
		if (!ignored)
			restore_terminal_and_die(s, sig);
		return;
	}
	if (is_kill && !s->kill_deadline_ms) {
		s->kill_deadline_ms = clock_ms() + KILL_WAIT_MS;
		job_control_note_kill(s->parts.job_control);
	}
	group = is_kill ? info->ssi_int == DEPUTY_KILL_GROUP
			: group_witness_saw(&s->witness, sig) || typed;
	job_control_note_signal(s->parts.job_control, sig, ignored, typed);
	if (group && is_end_of_outer_job(info) && connection_terminate_all(s->parts.connection))
		s->forwarded |= signal_bit(sig);
	else if (!typed || !terminal_send_as_key(s->parts.terminal, sig))
		forward_signal(s, sig, group);
	parking_note_signal(s->parts.parking, sig);
}

static bool may_be_killed(const struct signals *s)
{
	sigset_t set;

	return s->parts.opts->automatic && sigpending(&set) == 0 &&
	       sigismember(&set, DEPUTY_KILL_SIGNAL) == 1;
}

/* The kernel gives us SIGCONT first, but a stopped job must not run on before it is killed. */
void signals_read(struct signals *s)
{
	struct signalfd_siginfo info, later = {0};

	while (read(s->fd, &info, sizeof(info)) == (ssize_t)sizeof(info)) {
		if (info.ssi_signo == SIGCONT && may_be_killed(s))
			later = info;
		else
			on_signal(s, &info);
	}
	if (later.ssi_signo)
		on_signal(s, &later);
}

int64_t signals_deadline_ms(const struct signals *s)
{
	return s->kill_deadline_ms;
}

void signals_die_if_due(const struct signals *s)
{
	if (!s->kill_deadline_ms || clock_ms() < s->kill_deadline_ms)
		return;
	terminal_set_cooked(s->parts.terminal);
	raise(SIGKILL);
}

void signals_forget_kill(struct signals *s)
{
	s->kill_deadline_ms = 0;
}
