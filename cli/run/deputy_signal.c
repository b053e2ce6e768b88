/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deputy's signals and job control. The deputy forwards the signals that it receives to the
 * job, and stops itself when the job stops, so that the shell notices.
 */
#include "cli/run/deputy.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "cli/run/family/proxy.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/job_id.h"
#include "job/init/init.h"
#include "job/watcher/deputy_call.h"

/* How long a signal waits for the news that the job has started. */
#define HOLD_MS 1000
/* How long the job may take to report its stop before the user gets the shell back anyway. */
#define STOP_WAIT_MS 300
/* How long a SIGKILL waits for the child's end and its output, which nobody may be reading. */
#define KILL_WAIT_MS 3000
/* How late LINK_STOPPED may arrive for a stop of the deputy that is already over. */
#define STALE_STOP_MS 1000
/* The same for a stop by SIGSTOP, which mosixd passes on: it checks the deputy once a second. */
#define STALE_SIGSTOP_MS 5000

/*
 * Returns the signals to forward. Leaves out stops by the terminal, which the kernel handles. The
 * job starts by ignoring what the caller ignores (nohup, "&" in a script), but may install a
 * handler, so it gets those signals too.
 *
 * A crash ends the deputy although its signal is blocked, but without the handler that restores the
 * terminal. So only the deputy of an automatic child forwards those signals. It forwards all that
 * a process sends, because its relatives know nothing of it.
 */
static void forwarded_signals(const struct deputy *d, sigset_t *ret)
{
	static const int crashes[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGSYS, SIGTRAP};

	sigfillset(ret);
	if (!d->opts->automatic || term_exists(&d->io.term)) {
		sigdelset(ret, SIGTTIN);
		sigdelset(ret, SIGTTOU);
	}
	if (d->opts->automatic)
		return;
	sigdelset(ret, SIGCHLD);
	for (size_t i = 0; i < ARRAY_SIZE(crashes); i++)
		sigdelset(ret, crashes[i]);
}

void deputy_signal_hold(const struct deputy *d)
{
	sigset_t set;

	forwarded_signals(d, &set);
	sigprocmask(SIG_BLOCK, &set, NULL);
}

void deputy_signal_release_late(struct deputy *d)
{
	sigset_t set;

	if (sigpending(&set) < 0 || sigdelset(&set, SIGCONT) < 0 || sigdelset(&set, SIGCHLD) < 0 ||
	    sigisemptyset(&set))
		return;
	if (!d->held_since)
		d->held_since = clock_ms();
	if (clock_ms() - d->held_since < HOLD_MS)
		return;
	/* Home stops the job if we get SIGSTOP meanwhile, so keep the SIGCONT for deputy_run(). */
	set = d->caller_mask;
	sigaddset(&set, SIGCONT);
	sigprocmask(SIG_SETMASK, &set, NULL);
}

int deputy_signal_init(struct deputy *d)
{
	sigset_t set;

	forwarded_signals(d, &set);
	d->ignored_signals = job_start_ignored_signals();
	/* We block SIGPIPE too, because SIG_IGN would discard one that is pending. */
	if (sigprocmask(SIG_BLOCK, &set, NULL) < 0)
		return -errno;
	d->sigfd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (d->sigfd < 0)
		return -errno;
	if (term_exists(&d->io.term))
		term_restore_on_crash(&d->io.term);
	return 0;
}

/* ------------------------------------------------------------------------ a parked job */

static bool has_signal(uint64_t set, int sig)
{
	return set >> (sig - 1) & 1;
}

/* Signals wait in the job link until the job resumes, so send home those that would end it. */
static void signal_parked_job(struct deputy *d, int sig)
{
	struct deputy_parking *p = &d->parking;

	if (has_signal(p->fatal_signals, sig)) {
		deputy_daemon_signal(d, sig);
		return;
	}
	if (sig != SIGINT || has_signal(p->ignored_signals, sig))
		return;
	if (p->has_warned)
		deputy_daemon_signal(d, SIGKILL);
	else
		deputy_say(d,
			   "job %s is parked, and handles the interrupt when it resumes; "
			   "interrupt it again to kill it now",
			   jobid_str(d->job).s);
	p->has_warned = true;
}

static void forget_delivered(struct deputy *d)
{
	if (endpoint_control_is_finished(d->ep) && endpoint_is_flushed(d->ep, LINK_TTY_IN))
		d->parking.waiting_signals = 0;
}

static void note_signal(struct deputy *d, int sig)
{
	d->parking.waiting_signals |= UINT64_C(1) << (sig - 1);
	if (d->parking.is_parked)
		signal_parked_job(d, sig);
}

void deputy_signal_note_keys(struct deputy *d, const uint8_t *keys, size_t len)
{
	const uint8_t key = d->parking.interrupt_key;

	if (d->parking.is_parked && key && memchr(keys, key, len))
		note_signal(d, SIGINT);
}

void deputy_signal_note_parked(struct deputy *d, const Mosix__Parking *m)
{
	struct deputy_parking *p = &d->parking;

	p->has_warned &= p->is_parked;
	p->is_parked = true;
	p->fatal_signals = m->fatal_signals;
	p->ignored_signals = m->ignored_signals;
	p->interrupt_key = (uint8_t)m->interrupt_key;
	for (int sig = 1; sig < NSIG; sig++)
		if (has_signal(p->waiting_signals & p->fatal_signals, sig))
			deputy_daemon_signal(d, sig);
}

/* ---------------------------------------------------------------------------- stopping */

static void send_background(struct deputy *d, bool background)
{
	if (endpoint_control_put(d->ep, LINK_GROUND, !background, NULL, 0) >= 0)
		d->io.background = background;
}

static bool is_in_background(const struct deputy *d)
{
	return !d->no_job_control && term_exists(&d->io.term) && term_is_background(&d->io.term);
}

static void update_background(struct deputy *d)
{
	bool background = is_in_background(d);

	if (background != d->io.background)
		send_background(d, background);
}

static void continue_job(struct deputy *d)
{
	struct winsize w;

	update_background(d);
	endpoint_control_put(d->ep, LINK_CONT, 0, NULL, 0);
	d->cont_again = !endpoint_is_flushed(d->ep, LINK_TTY_IN);
	if (term_exists(&d->io.term) && term_size(&d->io.term, &w))
		endpoint_control_put(d->ep, LINK_WINSIZE, 0, &w, sizeof(w));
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

void deputy_signal_stop_now(struct deputy *d, int sig, bool group)
{
	deputy_daemon_run(d);
	deputy_stream_flush(d);
	d->stop_deadline = 0;
	/* A stop now would discard the pending SIGCONT, and nobody would send it again. */
	if (is_pending(SIGCONT))
		return;
	term_set_cooked(&d->io.term);
	/* A shell waits until the whole group stops, including a script or "time" around us. */
	if (group && sig == SIGTSTP)
		group = term_exists(&d->io.term) && term_is_foreground(&d->io.term);
	stop_self(sig, group);
	/* The kernel does not stop an orphaned process group. Continue the job in that case. */
	d->stopped_self = is_pending(SIGCONT);
	if (d->stopped_self)
		return;
	d->no_job_control |= sig == SIGTTIN || sig == SIGTTOU;
	continue_job(d);
}

static void on_job_stopped(struct deputy *d, int sig)
{
	bool ours = d->stop_deadline != 0;

	if (clock_ms() < d->stale_stop_until ||
	    (sig == SIGSTOP && clock_ms() < d->stale_sigstop_until)) {
		d->stale_stop_until = 0; /* keep stale_sigstop: more of those may come */
		continue_job(d);
		return;
	}
	/* Without a terminal, a process has sent it. */
	if (d->opts->automatic && !term_exists(&d->io.term)) {
		ours |= sig != SIGTSTP;
	} else if ((sig == SIGTTIN || sig == SIGTTOU) && !is_in_background(d)) {
		/* We are in the foreground by now, so the job may use its terminal. */
		send_background(d, false);
		continue_job(d);
		return;
	}
	if (sig != SIGTSTP && sig != SIGTTIN && sig != SIGTTOU)
		sig = SIGSTOP;
	deputy_signal_stop_now(d, sig, sig != SIGSTOP && !ours);
}

static void on_main_ended(struct deputy *d, int status)
{
	group_witness_kill(&d->witness);
	d->main_ended = true;
	d->main_status = (uint32_t)status;
	d->output_at = clock_ms();
}

/* Sends the signal that the job has meant for a process of this machine. */
static void kill_for_job(struct deputy *d, uint32_t pid, int sig)
{
	int error = ESRCH;

	if (d->opts->automatic && !pid)
		error = deputy_family_kill_group(d, sig);
	else if (d->opts->automatic && (pid_t)pid < -1)
		error = kill((pid_t)pid, sig) < 0 ? errno : 0;
	/* The job keeps its parent's PID, which a stranger may have once our caller is gone. */
	if (pid > 0 && pid <= INT32_MAX && !proxies_have((pid_t)pid) &&
	    ((pid_t)pid != d->caller || getppid() == d->caller))
		error = kill((pid_t)pid, sig) < 0 ? errno : 0;
	if (endpoint_control_put(d->ep, LINK_KILLED, (uint16_t)error, NULL, 0) < 0)
		d->own_error = -ENOBUFS;
}

bool deputy_signal_handle_stops(struct deputy *d)
{
	struct link_frame f;
	bool any = false;

	/* Count from the moment when the job is continued: the path may be down for long. */
	if (d->cont_under_way) {
		d->stale_sigstop_until = clock_ms() + STALE_SIGSTOP_MS;
		d->cont_under_way = !endpoint_control_is_finished(d->ep);
	}
	if (d->kill_deadline && clock_ms() >= d->kill_deadline) {
		term_set_cooked(&d->io.term);
		raise(SIGKILL);
	}
	deputy_family_post(d);
	forget_delivered(d);
	while (endpoint_control_next(d->ep, &f) && !deputy_family_holds(d, &f)) {
		int kind = f.kind, arg = f.arg;

		if (kind == LINK_KILL)
			kill_for_job(d, le_get32(f.data), arg);
		if (kind == LINK_OFFSET)
			deputy_descriptors_note_offset(d, f.arg, le_get64(f.data));
		if (kind == LINK_KEYS)
			typed_ahead_note_unread(&d->typed_ahead, f.data, f.len, f.arg);
		if (d->opts->automatic)
			deputy_family_obey(d, &f);
		endpoint_control_done(d->ep);
		any = true;
		if (kind == LINK_STOPPED && !d->ended)
			on_job_stopped(d, arg);
		if (kind == LINK_ENDED)
			on_main_ended(d, arg);
		if (kind == LINK_ORPHANS && d->opts->automatic)
			deputy_family_hand_over(d, arg);
	}
	if (d->cont_again && endpoint_is_flushed(d->ep, LINK_TTY_IN)) {
		continue_job(d);
		any = true;
	}
	if (d->stop_deadline && clock_ms() >= d->stop_deadline) {
		deputy_signal_stop_now(d, SIGTSTP, false);
		d->stale_stop_until = clock_ms() + STALE_STOP_MS;
		any = true;
	}
	return any;
}

/* ----------------------------------------------------------------------------- signals */

/*
 * Turns a signal typed on a cooked terminal back into its key and sends that to the job's terminal,
 * where it reaches all processes that it would have reached here. Returns false if it cannot.
 */
static bool send_as_key(struct deputy *d, int sig)
{
	unsigned int which = sig == SIGINT ? VINTR : sig == SIGQUIT ? VQUIT : VSUSP;
	struct termios m;

	if (d->tty_in.io_fd < 0 || (sig != SIGINT && sig != SIGQUIT && sig != SIGTSTP))
		return false;
	if (!term_modes(&d->io.term, &m) || m.c_cc[which] == _POSIX_VDISABLE)
		return false;
	/* Without a path the key waits for the next one, like any other input. */
	if (!endpoint_space(d->ep, LINK_TTY_IN))
		return false;
	return endpoint_put(d->ep, LINK_TTY_IN, &m.c_cc[which], 1) >= 0;
}

/*
 * Forwards a signal over the job link. Without a path the signal waits for the next one, because
 * mosixd has no better way to reach the job.
 */
static void forward_signal(struct deputy *d, int sig, bool group)
{
	unsigned int arg = (unsigned int)sig | (group ? LINK_SIGNAL_GROUP : 0);

	d->forwarded_signals |= 1ull << (sig - 1);
	if (endpoint_control_put(d->ep, LINK_SIGNAL, (uint16_t)arg, NULL, 0) < 0)
		deputy_daemon_signal(d, sig);
}

static void restore_terminal_and_die(struct deputy *d, int sig)
{
	sigset_t one;

	term_set_cooked(&d->io.term);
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

static void on_signal(struct deputy *d, const struct signalfd_siginfo *info)
{
	const bool is_kill =
		d->opts->automatic &&
		deputy_call_is_kill((int)info->ssi_signo, info->ssi_code, info->ssi_int);
	const int sig = is_kill ? SIGKILL : (int)info->ssi_signo;
	bool typed = info->ssi_code == SI_KERNEL;
	const bool ignored = has_signal(d->ignored_signals, sig);
	struct winsize w;
	bool group;

	if ((sig == SIGPIPE || sig == SIGXFSZ) && (pid_t)info->ssi_pid == getpid())
		return; /* from a write() of ours */
	if (sig == SIGCONT) {
		/* Our group was stopped and continued before the job reported its stop. */
		if (d->stop_deadline)
			d->stale_stop_until = clock_ms() + STALE_STOP_MS;
		/* Unless we stopped ourselves, SIGSTOP did, and home has stopped the job too. */
		d->cont_under_way |= !d->stopped_self;
		d->stopped_self = false;
		d->stop_deadline = 0;
		continue_job(d);
		return;
	}
	if (sig == SIGWINCH && term_exists(&d->io.term) && term_size(&d->io.term, &w))
		endpoint_control_put(d->ep, LINK_WINSIZE, 0, &w, sizeof(w));
	/* The kernel sends these two about our own terminal and children. */
	if ((sig == SIGWINCH || sig == SIGCHLD) && (info->ssi_code > 0 || d->ended))
		return;
	/* The job has ended and only undelivered output is left: take the signal ourselves. */
	if (d->ended) {
		if (!ignored)
			restore_terminal_and_die(d, sig);
		return;
	}
	if (is_kill && !d->kill_deadline)
		d->kill_deadline = clock_ms() + KILL_WAIT_MS;
	group = is_kill ? info->ssi_int == DEPUTY_KILL_GROUP
			: group_witness_saw(&d->witness, sig) || typed;
	if (group && is_end_of_outer_job(info) && deputy_daemon_terminate_all(d))
		d->forwarded_signals |= 1ull << (sig - 1);
	else if (!typed || d->leaves_keys || !send_as_key(d, sig))
		forward_signal(d, sig, group);
	note_signal(d, sig);
	if (sig == SIGTSTP && !ignored)
		d->stop_deadline = clock_ms() + (deputy_daemon_is_lost(d) ? 1 : STOP_WAIT_MS);
}

void deputy_signal_read(struct deputy *d)
{
	struct signalfd_siginfo info;

	while (read(d->sigfd, &info, sizeof(info)) == (ssize_t)sizeof(info))
		on_signal(d, &info);
}

void deputy_signal_update_terminal(struct deputy *d)
{
	if (d->ended)
		return;
	/* While the terminal is raw, we are in the foreground. */
	if (!d->io.term.raw)
		update_background(d);
	if (user_io_owns_keys(&d->io) && !d->leaves_keys)
		term_set_raw(&d->io.term);
}
