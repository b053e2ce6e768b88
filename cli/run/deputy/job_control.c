/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stops and continues the deputy together with its job; see job_control.h. */
#include "cli/run/deputy/job_control.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"

/* How long SIGTSTP may take to reach the job before the user gets the shell back anyway. */
#define STOP_WAIT_MS 300
/* How late LINK_STOPPED may arrive for a stop of the deputy that is already over. */
#define STALE_STOP_MS 1000
#define OWN_STOP_MS 3000

struct job_control {
	struct job_control_parts parts;

	int64_t stop_deadline_ms; /* to stop ourselves without LINK_STOPPED; 0 = none */
	uint64_t stop_message;    /* the number of the message with that SIGTSTP, unless typed */
	int64_t own_stop_ms;      /* until then, LINK_STOPPED answers a SIGTSTP that we have got */
	int64_t stale_stop_ms;    /* until then, LINK_STOPPED belongs to a stop that is over */
	int forwarded_stop;       /* SIGTTIN or SIGTTOU, if the job has got it from us */
	bool stopped_self;        /* the next SIGCONT ends a stop that we caused ourselves */
	bool awaits_cont;         /* a SIGCONT is pending, unless a stop signal has discarded it */
	bool cont_under_way;      /* a report that arrives meanwhile is older than our SIGCONT */
	bool cont_again;          /* repeat LINK_CONT once the job has all keys: ^Z may be one */
	bool is_killed;
};

struct job_control *job_control_new(struct job_control_parts parts)
{
	struct job_control *j = malloc(sizeof(*j));

	if (j)
		*j = (struct job_control){.parts = parts};
	return j;
}

void job_control_free(struct job_control *j)
{
	free(j);
}

static void continue_job(struct job_control *j)
{
	j->forwarded_stop = 0;
	j->awaits_cont = false;
	terminal_tell_ground(j->parts.terminal);
	endpoint_control_put(j->parts.ep, LINK_CONT, 0, NULL, 0);
	j->cont_again = !endpoint_is_flushed(j->parts.ep, LINK_TTY_IN);
	terminal_tell_size(j->parts.terminal);
}

static bool is_terminal_stop(int sig)
{
	return sig == SIGTTIN || sig == SIGTTOU;
}

static bool is_pending(int sig)
{
	sigset_t set;

	return sigpending(&set) == 0 && sigismember(&set, sig) == 1;
}

static void stop_self(int sig, bool group)
{
	sigset_t one, before;

	signal(sig, SIG_DFL);
	sigemptyset(&one);
	sigaddset(&one, sig);
	kill(group ? 0 : getpid(), sig);
	/* The process stops here until it is continued. */
	sigprocmask(SIG_UNBLOCK, &one, &before);
	sigprocmask(SIG_SETMASK, &before, NULL);
}

void job_control_stop(struct job_control *j, int sig, bool group)
{
	home_exchange(j->parts.home);
	outputs_flush(j->parts.outputs);
	j->stop_deadline_ms = j->own_stop_ms = 0;
	j->awaits_cont = !j->is_killed;
	/* A stop now would discard the pending SIGCONT, and nobody would send it again. */
	if (j->is_killed || is_pending(SIGCONT))
		return;
	terminal_set_cooked(j->parts.terminal);
	/* A shell waits until the whole group stops, including a script or "time" around us. */
	if (group && sig == SIGTSTP)
		group = terminal_is_foreground(j->parts.terminal);
	stop_self(sig, group);
	/* The kernel does not stop an orphaned process group. Continue the job in that case. */
	j->stopped_self = is_pending(SIGCONT) || is_pending(SIGTSTP) || is_pending(SIGTTIN) ||
			  is_pending(SIGTTOU);
	if (j->stopped_self)
		return;
	if (is_terminal_stop(sig))
		terminal_note_no_job_control(j->parts.terminal);
	continue_job(j);
}

void job_control_note_kill(struct job_control *j)
{
	j->is_killed = true;
}

void job_control_note_signal(struct job_control *j, int sig, bool is_ignored, bool is_typed)
{
	const bool is_stop = sig == SIGTSTP || is_terminal_stop(sig);

	if (is_stop && j->awaits_cont)
		job_control_on_continued(j);
	if (is_terminal_stop(sig))
		j->forwarded_stop = sig;
	j->cont_under_way &= !is_stop;
	if (is_stop)
		j->stale_stop_ms = 0;
	if (sig != SIGTSTP || is_ignored)
		return;
	j->stop_deadline_ms =
		clock_ms() + (connection_is_lost(j->parts.connection) ? 1 : STOP_WAIT_MS);
	j->stop_message = is_typed ? UINT64_MAX : endpoint_control_put_total(j->parts.ep) + 1;
	j->own_stop_ms = clock_ms() + OWN_STOP_MS;
}

void job_control_on_stopped(struct job_control *j, int sig)
{
	struct terminal *terminal = j->parts.terminal;
	bool ours = clock_ms() < j->own_stop_ms;

	/* Home has stopped the job because we were stopped, and we run again. */
	if (sig == LINK_STOPPED_WITH_DEPUTY) {
		j->awaits_cont = is_pending(SIGCONT);
		if (!j->awaits_cont)
			endpoint_control_put(j->parts.ep, LINK_CONT, LINK_CONT_IF_STOPPED, NULL, 0);
		return;
	}
	if (clock_ms() < j->stale_stop_ms || j->cont_under_way) {
		j->stale_stop_ms = 0;
		continue_job(j);
		return;
	}
	/* Without a terminal, a process has sent it. */
	if (is_terminal_stop(sig) && (sig == j->forwarded_stop || !terminal_exists(terminal))) {
		ours = true;
	} else if (is_terminal_stop(sig) && !terminal_is_background(terminal)) {
		/* We are in the foreground by now, so the job may use its terminal. */
		terminal_tell_foreground(terminal);
		continue_job(j);
		return;
	}
	if (sig != SIGTSTP && !is_terminal_stop(sig))
		sig = SIGSTOP;
	job_control_stop(j, sig, sig != SIGSTOP && !ours);
}

void job_control_on_continued(struct job_control *j)
{
	/* Our group was stopped and continued before the job reported its stop. */
	if (j->stop_deadline_ms)
		j->stale_stop_ms = clock_ms() + STALE_STOP_MS;
	/* Unless we stopped ourselves, the report of a stop may be on its way. */
	j->cont_under_way |= !j->stopped_self;
	j->stopped_self = false;
	j->stop_deadline_ms = j->own_stop_ms = 0;
	continue_job(j);
}

bool job_control_run_due(struct job_control *j)
{
	bool any = false;

	j->cont_under_way &= !endpoint_control_is_finished(j->parts.ep);
	if (j->cont_again && endpoint_is_flushed(j->parts.ep, LINK_TTY_IN)) {
		continue_job(j);
		any = true;
	}
	if (!j->stop_deadline_ms || clock_ms() < j->stop_deadline_ms)
		return any;
	j->stop_deadline_ms = 0;
	/* The job has the signal, and may handle it. But ^Z must free the shell of a frozen job. */
	if (endpoint_control_done_total(j->parts.ep) >= j->stop_message)
		return any;
	job_control_stop(j, SIGTSTP, false);
	j->stopped_self = false; /* the job's report is still to come, however late */
	j->stale_stop_ms = clock_ms() + STALE_STOP_MS;
	return true;
}

int64_t job_control_deadline_ms(const struct job_control *j)
{
	return j->stop_deadline_ms;
}
