/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deputy's life: requests the job, runs the poll() loop, and ends as the job ended. See
 * deputy.h.
 */
#include "cli/run/deputy.h"

#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/daemon_client.h"
#include "cli/base/human.h"
#include "cli/base/node_list.h"
#include "cli/run/deputy/job_start.h"
#include "cli/run/family/proxy.h"
#include "common/checkpoint_head.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/net/message.h"

#define TICK_MS 250
#define NOTICE_MS 1000
#define HEAP_KEPT_BYTES (2 << 20)
#define ACK_FLUSH_MS 1000
/* How long to wait for a new daemon if the old one went away while it started the job. */
#define AWAY_MS TEST_NUMBER("deputy/away-ms", 10000)

void deputy_say(struct deputy *d, const char *fmt, ...)
{
	_cleanup_free_ char *safe = NULL;
	va_list ap;

	/* Sanitise the text: parts of it may come from another node. */
	va_start(ap, fmt);
	safe = human_vsafe(fmt, ap);
	va_end(ap);
	if (safe)
		dprintf(STDERR_FILENO, "%s: %s%s",
			d->opts->message_prefix ? d->opts->message_prefix : "mosix-run", safe,
			d->io.term.raw ? "\r\n" : "\n");
}

void deputy_init(struct deputy *d, const struct run_opts *opts)
{
	*d = (struct deputy){.opts = opts,
			     .sigfd = -1,
			     .parent_fd = -1,
			     .predecessor = -1,
			     .never_ran = true,
			     .leaves_keys = opts->automatic,
			     .path_down_at = clock_ms(),
			     .caller = getppid()};
	if (opts->detach)
		user_io_init_null(&d->io);
	else if (opts->restore_head)
		user_io_init_like(&d->io, opts->restore_head->fields->spec);
	else if (opts->automatic && opts->automatic->split)
		user_io_init_like(&d->io, opts->automatic->split);
	else
		user_io_init(&d->io, !opts->no_terminal);
	deputy_stream_init(d);
}

void deputy_done(struct deputy *d)
{
	term_done(&d->io.term);
	group_witness_stop(&d->witness);
	for (size_t i = 0; i < LINK_STREAM_END; i++)
		d->inputs[i].peek = input_peek_free(d->inputs[i].peek);
	user_descriptors_done(&d->descriptors);
	d->daemon = chan_free(d->daemon);
	d->direct = chan_free(d->direct);
	d->ep = endpoint_free(d->ep);
	d->sigfd = fd_close(d->sigfd);
	d->parent_fd = fd_close(d->parent_fd);
	free(steal_ptr(d->error_text));
	msg_free(steal_ptr(d->node_table));
	free(steal_ptr(d->allowed.nodes));
}

static int start_failed(const struct deputy *d, struct err *e)
{
	uint32_t status = d->start_error < 256 ? d->start_error : RUN_EXIT_FAILED;

	if (d->error_text && *d->error_text)
		err_set(e, 0, "%s", d->error_text);
	else
		err_set(e, 0, "mosixd could not start %s", d->opts->argv[0]);
	return (int)status;
}

/* Reconnects, to ask the next daemon whether it has the job. Returns false on timeout. */
static bool wait_for_daemon(struct deputy *d, int64_t *until)
{
	if (!*until)
		*until = clock_ms() + AWAY_MS;
	d->daemon = chan_free(d->daemon);
	while (!d->daemon && (clock_ms() < *until || d->opts->automatic || d->waiting_job)) {
		poll(NULL, 0, TICK_MS);
		deputy_signal_release_late(d);
		deputy_daemon_redial(d);
	}
	return d->daemon;
}

/*
 * Waits for JobStartResult. If a signal kills the deputy meanwhile, the job ends too. @until is 0
 * unless the job may exist already.
 */
static int wait_started(struct deputy *d, int64_t until, struct err *e)
{
	while (!d->started && !d->turn) {
		struct chan_frame f;
		int r = d->daemon ? chan_recv(d->daemon, &f, TICK_MS) : -ENOTCONN;

		if (r == -ETIMEDOUT) {
			deputy_signal_release_late(d);
			continue;
		}
		if (r >= 0) {
			deputy_daemon_message(d, &f);
			continue;
		}
		/* ECONNRESET means that the daemon closed the socket before it read the request. */
		d->start_unknown = until || (r != -ECONNRESET && !chan_has_lost_output(d->daemon));
		d->never_ran = !d->start_unknown;
		if (d->never_ran && d->waiting_job) {
			poll(NULL, 0, TICK_MS);
			d->turn = TURN_DUE;
			break;
		}
		/* A detached job has no deputy, so the next daemon cannot be asked. */
		if (!d->start_unknown || d->opts->detach || !wait_for_daemon(d, &until)) {
			err_set(e, -ECONNRESET, "mosixd went away while it started the job, %s",
				d->never_ran ? "which has not begun; try again"
					     : "which may have begun; see 'mosixctl ps'");
			return RUN_EXIT_FAILED;
		}
	}
	d->start_unknown = false;
	return d->start_error ? start_failed(d, e) : 0;
}

static void say_start(struct deputy *d)
{
	char buf[16];

	if (!d->node_table)
		(void)client_ask_nodes(&d->node_table, NULL);
	deputy_say(d, "job %s runs on %s", jobid_str(d->job).s,
		   client_node_name(d->node_table, d->node, buf, sizeof(buf)));
}

/* Resolves the nodes of --on, the only option that costs a request before the start. */
static int find_allowed(struct deputy *d, struct err *e)
{
	const struct run_opts *o = d->opts;
	const Mosix__NodeRow *row;
	int r;

	if (!o->on || d->allowed.nodes)
		return 0;
	if (client_ask_nodes(&d->node_table, e) < 0)
		return -EPROTO;
	r = node_list_parse(o->on, d->node_table, &d->allowed.nodes, &d->allowed.count, e);
	if (r < 0 || !o->node || !d->allowed.count)
		return r;
	row = node_find(d->node_table, o->node);
	for (size_t i = 0; row && i < d->allowed.count; i++)
		if (d->allowed.nodes[i] == row->node)
			return 0;
	return err_set(e, -EINVAL,
		       row ? "node %s is not among those of --on %s"
			   : "there is no node %s in this cluster (--on %s)",
		       o->node, o->on);
}

static int request_job(struct deputy *d, struct err *e)
{
	struct run_opts opts = *d->opts;
	int r;

	opts.waiting_job = d->waiting_job;
	while (client_connect(&d->daemon, e) < 0) {
		if (d->awaits_daemon)
			*d->awaits_daemon = true;
		else if (!d->waiting_job)
			return RUN_EXIT_CANNOT_RUN;
		poll(NULL, 0, TICK_MS);
	}
	if (d->awaits_daemon)
		*d->awaits_daemon = false;
	if (find_allowed(d, e) < 0 || deputy_descriptors_find(d, e) < 0)
		return RUN_EXIT_FAILED;
	if (!d->opts->detach)
		deputy_signal_hold(d);
	r = endpoint_new(&d->ep, ENDPOINT_DEPUTY);
	if (r < 0)
		err_sys(e, r, "cannot start a job");
	else
		r = job_start_send(d->daemon, &opts, &d->allowed, &d->io, &d->descriptors, e);
	if (r == -E2BIG)
		return RUN_EXIT_CANNOT_RUN;
	if (r < 0)
		return RUN_EXIT_FAILED;
	chan_write(d->daemon); /* so that the daemon works while we fork */
	if (!d->opts->detach)
		group_witness_start(&d->witness);
	r = wait_started(d, 0, e);
	if (!r && d->opts->verbose && d->started && !(opts.queue && opts.detach))
		say_start(d);
	return r;
}

/*
 * Undoes request_job(), and waits until the request has to be sent again. Signals act on the deputy
 * meanwhile. Returns 0, or an exit status with a message in @e.
 */
static int wait_for_turn(struct deputy *d, bool tells_user, struct err *e)
{
	int r = deputy_descriptors_put_off(d);

	if (r < 0) {
		err_sys(e, r, "cannot open standard output again");
		return RUN_EXIT_FAILED;
	}
	group_witness_stop(&d->witness);
	d->ep = endpoint_free(d->ep);
	sigprocmask(SIG_SETMASK, &d->caller_mask, NULL);
	while (d->turn == TURN_AWAITED && !d->started) {
		struct chan_frame f;

		r = chan_recv(d->daemon, &f, tells_user ? NOTICE_MS : -1);
		if (r >= 0)
			deputy_daemon_message(d, &f);
		else if (r != -ETIMEDOUT)
			break;
		else if (tells_user)
			deputy_say(d, "job %s waits in the queue; 'mosixctl explain %s' says why",
				   jobid_str(d->waiting_job).s, jobid_str(d->waiting_job).s);
		tells_user = false;
	}
	d->turn = TURN_NONE;
	d->daemon = chan_free(d->daemon);
	d->io.background = term_exists(&d->io.term) && term_is_background(&d->io.term);
	d->path_down_at = clock_ms();
	return d->started ? start_failed(d, e) : 0;
}

int deputy_start(struct deputy *d, struct err *e)
{
	bool tells_user = d->opts->queue && (d->opts->verbose || isatty(STDERR_FILENO));
	int status;

	sigprocmask(SIG_SETMASK, NULL, &d->caller_mask);
	status = request_job(d, e);
	for (; !status && d->turn; tells_user = false) {
		status = wait_for_turn(d, tells_user, e);
		if (!status)
			status = request_job(d, e);
	}
	if (status)
		sigprocmask(SIG_SETMASK, &d->caller_mask, NULL);
	return status;
}

int deputy_adopt(struct deputy *d, struct err *e)
{
	const Mosix__JobSpec *spec = d->opts->automatic->split;

	if (endpoint_new(&d->ep, ENDPOINT_DEPUTY) < 0 ||
	    !user_descriptors_copy(&d->descriptors, spec)) {
		err_set(e, 0, "out of memory");
		return RUN_EXIT_FAILED;
	}
	d->caller = (pid_t)spec->parent_pid;
	d->io.background = term_exists(&d->io.term) && spec->background;
	sigprocmask(SIG_SETMASK, NULL, &d->caller_mask);
	deputy_daemon_redial(d);
	group_witness_start(&d->witness);
	return wait_started(d, INT64_MAX, e);
}

/* ------------------------------------------------------------------------------ the loop */

static int64_t earlier(int64_t a, int64_t b)
{
	return !a || (b && b < a) ? b : a;
}

/* Returns the deadline @at, or one tick from now if it has passed without effect. */
static int64_t retry_deadline(int64_t at, int64_t now)
{
	return at && at <= now ? now + TICK_MS : at;
}

/* Returns the milliseconds until the next deadline, or -1 if there is none. */
static int poll_timeout(const struct deputy *d)
{
	int64_t now = clock_ms(), at = 0;
	struct link_frame held;

	/* See deputy_family_holds(). */
	if (d->opts->automatic && endpoint_control_next(d->ep, &held))
		at = now + (d->has_new_want ? 0 : TICK_MS);
	if (!d->daemon)
		at = earlier(at, d->redial_at);
	at = earlier(at, d->stop_deadline);
	at = earlier(at, d->kill_deadline);
	at = earlier(at, d->last_words_until);
	/* Poll the terminal: no signal tells a running process that it is in the foreground now. */
	if (term_exists(&d->io.term) && !d->io.term.raw &&
	    (d->io.background || (user_io_owns_keys(&d->io) && !d->leaves_keys)))
		at = earlier(at, now + TICK_MS);
	at = earlier(at, retry_deadline(d->keyboard_check_at, now));
	if (d->main_ended && d->forwarded_signals)
		at = earlier(at, retry_deadline(d->output_at + DEPUTY_ABANDON_MS, now));
	if (!at)
		return -1;
	return at > now ? (int)(at - now) : 0;
}

enum {
	SLOT_SIGNAL,
	SLOT_PARENT,
	SLOT_PROXIES,
	SLOT_CONTROL,
	SLOT_DIRECT,
	SLOT_STREAMS,
	SLOTS = SLOT_STREAMS + LINK_STREAM_END
};

/*
 * Processes pending work until none is left. A received frame may end a stream or stop the deputy,
 * and that in turn may queue frames to send.
 */
static void process_pending(struct deputy *d)
{
	bool again;

	deputy_signal_update_terminal(d);
	do {
		deputy_daemon_run(d);
		deputy_input_settle(d);
		again = deputy_stream_close_ended(d);
		again |= deputy_signal_handle_stops(d);
	} while (again);
}

/* Tells the job if its parent has ended. Runs at the start, and when d->parent_fd is ready. */
static void follow_parent(struct deputy *d)
{
	struct winsize w = {0};

	if (d->parent_fd < 0) {
		d->parent_fd = pidfd_open(d->caller, 0);
		if (getppid() == d->caller)
			return;
	}
	d->parent_fd = fd_close(d->parent_fd);
	if (term_exists(&d->io.term))
		(void)term_size(&d->io.term, &w);
	if (endpoint_control_put(d->ep, LINK_WINSIZE, LINK_PARENT_ENDED, &w, sizeof(w)) < 0)
		deputy_say(d, "cannot tell process %d that its parent has ended", (int)getpid());
}

static void poll_once(struct deputy *d)
{
	struct pollfd p[SLOTS];

	p[SLOT_SIGNAL] = (struct pollfd){.fd = d->sigfd, .events = POLLIN};
	p[SLOT_PARENT] = (struct pollfd){.fd = d->parent_fd, .events = POLLIN};
	p[SLOT_PROXIES] = (struct pollfd){.fd = proxies_fd(), .events = POLLIN};
	p[SLOT_CONTROL] = client_pollfd(d->daemon);
	p[SLOT_DIRECT] = client_pollfd(d->direct);
	deputy_stream_want(d, p + SLOT_STREAMS);
	if (poll(p, SLOT_STREAMS + endpoint_stream_end(d->ep), poll_timeout(d)) < 0) {
		if (errno != EINTR)
			d->own_error = -errno;
		return;
	}
	d->has_new_want = false;
	if (p[SLOT_SIGNAL].revents)
		deputy_signal_read(d);
	if (p[SLOT_PARENT].revents)
		follow_parent(d);
	if (p[SLOT_PROXIES].revents)
		proxies_bury();
	deputy_stream_transfer(d, p + SLOT_STREAMS);
	if (!d->daemon && clock_ms() >= d->redial_at)
		deputy_daemon_redial(d);
	process_pending(d);
}

static bool is_finished(struct deputy *d)
{
	if (d->own_error)
		return true;
	if (deputy_stream_is_abandoned(d))
		return true;
	if (!d->ended)
		return false;
	/* A lost or parked job sends no more output: deliver only what has arrived. */
	return d->lost || d->parking.is_parked ? deputy_stream_is_idle(d)
					       : deputy_stream_is_delivered(d);
}

static struct deputy_end end_of_job(struct deputy *d)
{
	struct deputy_end end = {.exit_status = RUN_EXIT_FAILED};
	int status = (int)(d->ended ? d->status : d->main_status);

	if (d->ended && !d->lost && d->error_text)
		deputy_say(d, "%s", d->error_text);
	if (d->opts->reports_usage && d->max_rss)
		deputy_say(d, "job %s has used %s of CPU time and at most %s of memory",
			   jobid_str(d->job).s, human_usec(d->cpu_usec).s,
			   human_bytes(d->max_rss).s);
	if (d->own_error)
		deputy_say(d, "cannot keep serving the job: %s", strerror(-d->own_error));
	else if (d->lost)
		deputy_say(d, "job %s is lost: %s", jobid_str(d->job).s,
			   d->error_text ? d->error_text : "its node does not answer");
	else if (WIFSIGNALED(status))
		end.signal = WTERMSIG(status);
	/* Lost output or doubled input turns success into failure. */
	else if (WEXITSTATUS(status) || !(d->output_error || d->input_doubled))
		end.exit_status = WEXITSTATUS(status);
	/* The parent knows nothing of MOSIX, and would take our status for the program's. */
	if (d->opts->automatic && (d->own_error || d->lost))
		end.signal = SIGKILL;
	return end;
}

struct deputy_end deputy_run(struct deputy *d)
{
	struct deputy_end end;

	/* The link frees a buffer whenever it runs empty. New pages each time would slow a pipe. */
	mallopt(M_MMAP_THRESHOLD, HEAP_KEPT_BYTES);
	mallopt(M_TRIM_THRESHOLD, HEAP_KEPT_BYTES);
	d->own_error = deputy_signal_init(d);
	/* The caller of a restored job is not the one that it remembers. */
	if (!d->opts->restore)
		follow_parent(d);
	if (!d->own_error)
		process_pending(d);
	while (!is_finished(d))
		poll_once(d);

	deputy_stream_leave_terminal(d);
	deputy_descriptors_give_back(d);
	end = end_of_job(d);
	if (d->ended && d->daemon) {
		deputy_daemon_send_ack(d);
		chan_flush(d->daemon, ACK_FLUSH_MS);
	}
	return end;
}

void deputy_set_title(const char *program)
{
	const char *slash = strrchr(program, '/');

	prctl(PR_SET_NAME, slash ? slash + 1 : program);
}

/* Kills the deputy by @sig, without a core dump: the job has written its own. */
static void die_without_core(int sig)
{
	struct rlimit none = {0};
	sigset_t all;

	setrlimit(RLIMIT_CORE, &none);
	prctl(PR_SET_DUMPABLE, 0);
	signal(sig, SIG_DFL);
	sigfillset(&all);
	sigdelset(&all, sig);
	sigprocmask(SIG_SETMASK, &all, NULL);
	raise(sig); /* the root's tether would send a kill() back to us */
}

int deputy_end(const struct deputy_end *end)
{
	if (!end->signal)
		return end->exit_status;
	die_without_core(end->signal);
	return 128 + end->signal;
}
