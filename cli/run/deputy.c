/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Joins the deputy's modules, runs the poll() loop, and ends as the job ended; see deputy.h. */
#include "cli/run/deputy.h"

#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/run/deputy/carrier.h"
#include "cli/run/deputy/child_job.h"
#include "cli/run/deputy/descriptors.h"
#include "cli/run/deputy/relayed_output.h"
#include "cli/run/deputy/start.h"
#include "cli/run/family/proxy.h"
#include "cli/run/user/signal_bit.h"
#include "common/checkpoint/head.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"

#define TICK_MS 250
#define HEAP_KEPT_BYTES (2 << 20)
/*
 * After the user has killed the job, the deputy drops the remaining output if the reader takes none
 * of it for this long.
 */
#define ABANDON_MS 2000

struct deputy {
	const struct run_opts *opts;
	struct voice voice;
	struct user_io io;
	struct user_descriptors descriptors;
	struct endpoint *ep;
	struct lane *lane;

	struct nodes *nodes;
	struct connection *connection;
	struct parking *parking;
	struct home *home;
	struct inputs *inputs;
	struct outputs *outputs;
	struct carrier *carrier;
	struct terminal *terminal;
	struct job_control *job_control;
	struct signals *signals;
	struct child_job *child_job; /* NULL unless opts->automatic */

	pid_t caller;  /* our parent at the start */
	int parent_fd; /* a pidfd of @caller until that ends; else -1 */
	bool is_start_unknown;
	/* When the main process ended, with @main_status; 0 = not yet. Its output may follow. */
	int64_t main_ended_ms;
	int main_status;
	int own_error; /* negative errno */
};

/* Returns false if memory is short. A _new() only keeps its arguments, so some may be NULL. */
static bool make_modules(struct deputy *d)
{
	const struct run_opts *o = d->opts;
	const struct voice *v = &d->voice;

	if (endpoint_new(&d->ep, ENDPOINT_DEPUTY) < 0)
		return false;
	d->nodes = nodes_new(o);
	d->lane = lane_new(ENDPOINT_DEPUTY);
	d->connection = connection_new(d->ep, d->lane);
	d->carrier = carrier_new(d->lane);
	d->parking = parking_new(d->connection, v);
	d->home = home_new((struct home_parts){o, v, &d->io.term, &d->descriptors, d->nodes,
					       d->connection, d->parking});
	d->inputs = inputs_new(o, v, &d->io, d->ep);
	d->outputs = outputs_new(o, v, &d->io, &d->descriptors, d->ep);
	d->terminal = terminal_new(v, &d->io, d->ep, d->connection, d->parking, o->automatic);
	d->job_control = job_control_new(
		(struct job_control_parts){d->ep, d->connection, d->home, d->outputs, d->terminal});
	d->signals = signals_new((struct signals_parts){o, d->ep, d->connection, d->parking,
							d->home, d->terminal, d->job_control});
	if (o->automatic || o->leaves_orphans)
		d->child_job = child_job_new((struct child_job_parts){
			v, d->ep, d->connection, d->inputs, d->outputs, d->terminal, d->signals});
	return d->nodes && d->lane && d->carrier && d->connection && d->parking && d->home &&
	       d->inputs && d->outputs && d->terminal && d->job_control && d->signals &&
	       (d->child_job || !(o->automatic || o->leaves_orphans));
}

struct deputy *deputy_new(const struct run_opts *opts)
{
	struct deputy *d = malloc(sizeof(*d));

	if (!d)
		return NULL;
	*d = (struct deputy){.opts = opts,
			     .voice = {opts->message_prefix, &d->io.term, opts->automatic},
			     .caller = getppid(),
			     .parent_fd = -1};
	if (opts->detach)
		user_io_init_null(&d->io);
	else if (opts->restore_head)
		user_io_init_like(&d->io, opts->restore_head->fields->spec);
	else if (opts->automatic && opts->automatic->split)
		user_io_init_like(&d->io, opts->automatic->split);
	else if (opts->automatic)
		user_io_init_of_child(&d->io);
	else
		user_io_init(&d->io, !opts->no_terminal);
	if (make_modules(d))
		return d;
	deputy_free(d);
	return NULL;
}

void deputy_free(struct deputy *d)
{
	if (!d)
		return;
	term_done(&d->io.term);
	child_job_free(d->child_job);
	signals_free(d->signals);
	job_control_free(d->job_control);
	terminal_free(d->terminal);
	carrier_free(d->carrier);
	outputs_free(d->outputs);
	inputs_free(d->inputs);
	/* The user's file is back in place before mosixd sees us go. */
	user_descriptors_done(&d->descriptors);
	home_free(d->home);
	parking_free(d->parking);
	connection_free(d->connection);
	nodes_free(d->nodes);
	lane_free(d->lane);
	endpoint_free(d->ep);
	fd_close(d->parent_fd);
	free(d);
}

const struct voice *deputy_voice(const struct deputy *d)
{
	return &d->voice;
}

struct deputy_result deputy_result(const struct deputy *d)
{
	const struct job_news *news = home_news(d->home);
	const bool is_decided = news->answer == START_DECIDED;

	return (struct deputy_result){
		.job = connection_job(d->connection),
		.waiting_job = news->waiting_job,
		.was_refused = is_decided && news->start_status,
		.never_ran = is_decided ? news->never_ran : !d->is_start_unknown,
		.start_signal = (int)news->start_signal,
		.tied_fd = d->descriptors.first_real,
		.is_lost = news->is_lost,
		.was_pulled = news->was_pulled,
		.text = news->text,
		.own_error = d->own_error,
		.output_error = outputs_error(d->outputs),
		.cpu_usec = news->cpu_usec,
		.stream_bytes = inputs_total_bytes(d->inputs) + outputs_total_bytes(d->outputs),
	};
}

/* ------------------------------------------------------------------------------- the start */

static struct start_parts start_parts(struct deputy *d)
{
	return (struct start_parts){d->opts,       &d->voice, &d->io,     &d->descriptors, d->nodes,
				    d->connection, d->home,   d->signals, d->inputs};
}

static void on_started(struct deputy *d)
{
	const struct job_news *news = home_news(d->home);
	const struct run_opts *o = d->opts;
	char buf[16];

	descriptors_serve(&d->descriptors, o, &d->voice, d->inputs, d->outputs);
	/* Without memory, the guest's first record fails. */
	for (size_t i = 0; i < d->descriptors.count; i++)
		if (user_descriptors_is_carried(d->descriptors.list[i]))
			(void)carrier_add(d->carrier, (int)d->descriptors.list[i]->number);
	for (size_t i = 0; o->automatic && i < o->automatic->carried_count; i++)
		(void)carrier_add(d->carrier, o->automatic->carried[i]);
	if (!o->verbose || (o->queue && o->detach))
		return;
	nodes_learn_names(d->nodes);
	voice_say(&d->voice, "job %s runs on %s", jobid_str(connection_job(d->connection)).s,
		  nodes_name(d->nodes, news->node, buf, sizeof(buf)));
}

int deputy_start(struct deputy *d, struct err *e)
{
	const struct start_parts parts = start_parts(d);
	const int status = start_request(&parts, &d->is_start_unknown, e);

	if (!status)
		on_started(d);
	return status;
}

int deputy_adopt(struct deputy *d, struct err *e)
{
	const struct start_parts parts = start_parts(d);
	const int status = start_adopt(&parts, &d->is_start_unknown, e);

	d->caller = (pid_t)d->opts->automatic->split->parent_pid;
	if (!status)
		on_started(d);
	return status;
}

/* ------------------------------------------------------------ the guest's control messages */

/* Ends the loop if @r, the result of a module, is an error. */
static void check(struct deputy *d, int r)
{
	if (r >= 0 || d->own_error)
		return;
	if (r == -EMFILE)
		voice_say(&d->voice, "a worker uses more pipes than it could take to another node; "
				     "start fewer workers, or do not use --spread");
	if (r == -ESTALE)
		voice_say(&d->voice, "another process has read from a socket of a job on another "
				     "node; run both at home");
	d->own_error = r;
}

/* Sends the signal that the job has meant for a process of this machine. */
static int kill_for_job(struct deputy *d, uint32_t pid, int sig)
{
	int error = ESRCH;

	if (d->child_job && !pid)
		error = -signals_kill_group(d->signals, sig);
	else if ((pid_t)pid < -1)
		error = kill((pid_t)pid, sig) < 0 ? errno : 0;
	/* The job keeps its parent's PID, which a stranger may have once our caller is gone. */
	if (pid > 0 && pid <= INT32_MAX && !proxies_have((pid_t)pid) &&
	    ((pid_t)pid != d->caller || getppid() == d->caller))
		error = kill((pid_t)pid, sig) < 0 ? errno : 0;
	return endpoint_control_put(d->ep, LINK_KILLED, (uint16_t)error, NULL, 0) < 0 ? -ENOBUFS
										      : 0;
}

static int64_t make_call(struct deputy *d, enum link_call call, const uint64_t *args)
{
	const unsigned int stream =
		args[0] < LINK_STREAM_END ? (unsigned int)args[0] : LINK_CONTROL;

	if (call == LINK_CALL_CLAIM)
		return inputs_claim(d->inputs, args);
	if (call <= LINK_CALL_POLL || call == LINK_CALL_OPEN)
		return d->child_job ? child_job_call(d->child_job, call, args) : -EBADF;
	return relayed_output_call(stream,
				   link_is_input(stream) ? inputs_fd(d->inputs, stream)
							 : outputs_fd(d->outputs, stream),
				   call, args);
}

static int answer_call(struct deputy *d, const struct link_frame *f)
{
	const uint64_t args[LINK_CALL_WORDS] = {le_get64(f->data), le_get64(f->data + 8),
						le_get64(f->data + 16)};
	uint8_t result[sizeof(int64_t)];

	le_put(result, (uint64_t)make_call(d, f->arg, args), sizeof(result));
	if (f->arg != LINK_CALL_POST &&
	    endpoint_control_put(d->ep, LINK_RESULT, 0, result, sizeof(result)) < 0)
		return -ENOBUFS;
	return 0;
}

static void give_back_inputs(struct deputy *d)
{
	const struct job_news *news = home_news(d->home);

	inputs_give_back(d->inputs, news->has_ended && !WIFSIGNALED(news->status),
			 connection_is_heir(d->connection));
}

/* Ends this process as the job's first one has ended, and returns in a fork of it. */
static void on_orphans(struct deputy *d, int status)
{
	if (!child_job_hand_over(d->child_job))
		return;
	give_back_inputs(d);
	if (!status && (outputs_error(d->outputs) || inputs_have_failed(d->inputs)))
		status = W_EXITCODE(RUN_EXIT_FAILED, 0);
	_exit(deputy_end(&(struct deputy_end){WEXITSTATUS(status),
					      WIFSIGNALED(status) ? WTERMSIG(status) : 0}));
}

/* A message that may stop or end the deputy is confirmed first, any other after it has acted. */
static void obey(struct deputy *d, const struct link_frame *f)
{
	const bool has_ended = home_news(d->home)->has_ended;
	const int kind = f->kind, arg = f->arg;

	if (kind == LINK_KILL)
		check(d, kill_for_job(d, le_get32(f->data), arg));
	else if (kind == LINK_OFFSET && arg == LINK_OUT)
		outputs_note_offset(d->outputs, le_get64(f->data));
	else if (kind == LINK_OFFSET)
		inputs_note_offset(d->inputs, f->arg, le_get64(f->data));
	else if (kind == LINK_FLUSH)
		outputs_note_flush(d->outputs, f->arg, le_get64(f->data));
	else if (kind == LINK_KEYS)
		terminal_note_unread(d->terminal, f);
	else if (kind == LINK_CALL)
		check(d, answer_call(d, f));
	else if (d->child_job)
		check(d, child_job_obey(d->child_job, f));
	endpoint_control_done(d->ep);

	if (kind == LINK_STOPPED && !has_ended) {
		job_control_on_stopped(d->job_control, arg);
	} else if (kind == LINK_ORPHANS && d->child_job && !has_ended) {
		on_orphans(d, arg);
	} else if (kind == LINK_ENDED) {
		signals_note_main_ended(d->signals);
		d->main_ended_ms = clock_ms();
		d->main_status = arg;
	}
}

/* A job's signal waits for its earlier output, but the reader of a full pipe may wait for it. */
static bool is_held(struct deputy *d, const struct link_frame *f)
{
	if (d->child_job)
		return child_job_holds(d->child_job, f);
	return (f->kind == LINK_KILL || f->kind == LINK_CALL) && outputs_can_catch_up(d->outputs);
}

/* Handles the messages, and what has become due. Returns true if there was any work. */
static bool run_control(struct deputy *d)
{
	struct link_frame f;
	bool any = false;

	signals_die_if_due(d->signals);
	if (d->child_job)
		child_job_post(d->child_job);
	if (endpoint_control_is_finished(d->ep) && endpoint_is_flushed(d->ep, LINK_TTY_IN))
		parking_note_delivered(d->parking);
	while (endpoint_control_next(d->ep, &f) && !is_held(d, &f)) {
		obey(d, &f);
		any = true;
	}
	return job_control_run_due(d->job_control) || any;
}

/* -------------------------------------------------------------------------------- the loop */

static int64_t earlier(int64_t a, int64_t b)
{
	return !a || (b && b < a) ? b : a;
}

/* Returns the deadline @at, or one tick from now if it has passed without effect. */
static int64_t retry_deadline(int64_t at, int64_t now)
{
	return at && at <= now ? now + TICK_MS : at;
}

static int64_t abandon_deadline_ms(const struct deputy *d)
{
	return MAX(d->main_ended_ms, outputs_written_ms(d->outputs)) + ABANDON_MS;
}

/* Returns the milliseconds until the next deadline, or -1 if there is none. */
static int poll_timeout(const struct deputy *d)
{
	int64_t now = clock_ms(), at = 0;
	struct link_frame held;

	if (carrier_has_work(d->carrier))
		return 0;
	if (endpoint_control_next(d->ep, &held))
		at = now + (d->child_job && child_job_has_new_want(d->child_job) ? 0 : TICK_MS);
	at = earlier(at, connection_redial_ms(d->connection));
	at = earlier(at, job_control_deadline_ms(d->job_control));
	at = earlier(at, signals_deadline_ms(d->signals));
	at = earlier(at, outputs_deadline_ms(d->outputs));
	if (terminal_needs_updates(d->terminal))
		at = earlier(at, now + TICK_MS);
	at = earlier(at, retry_deadline(terminal_keys_check_ms(d->terminal), now));
	if (d->main_ended_ms && signals_forwarded(d->signals))
		at = earlier(at, retry_deadline(abandon_deadline_ms(d), now));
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
	SLOT_CARRIER,
	SLOT_STREAMS
};

/*
 * Processes pending work until none is left. A received frame may end a stream or stop the deputy,
 * and that in turn may queue frames to send.
 */
static void process_pending(struct deputy *d)
{
	bool again;

	if (!home_news(d->home)->has_ended)
		terminal_update(d->terminal);
	do {
		if (endpoint_has_new_event(d->ep) && !home_news(d->home)->has_ended)
			check(d, inputs_read_waiting(d->inputs));
		home_exchange(d->home);
		inputs_settle(d->inputs);
		again = outputs_close_ended(d->outputs);
		again |= run_control(d);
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
		voice_say(&d->voice, "cannot tell process %d that its parent has ended",
			  (int)getpid());
}

static struct pollfd want_stream(struct deputy *d, unsigned int stream)
{
	const bool has_ended = home_news(d->home)->has_ended;

	if (stream == LINK_TTY_IN)
		return (struct pollfd){has_ended ? -1 : terminal_want_keys(d->terminal), POLLIN, 0};
	if (link_is_input(stream))
		return (struct pollfd){inputs_want(d->inputs, stream, has_ended), POLLIN, 0};
	return outputs_want(d->outputs, stream);
}

static void serve_stream(struct deputy *d, unsigned int stream, short events)
{
	if (stream == LINK_TTY_IN) {
		if (terminal_read_keys(d->terminal, events))
			job_control_stop(d->job_control, SIGTSTP, true);
	} else if (link_is_input(stream)) {
		check(d, inputs_read(d->inputs, stream));
	} else {
		check(d, outputs_serve(d->outputs, stream));
	}
}

static void poll_once(struct deputy *d)
{
	const unsigned int streams = endpoint_stream_end(d->ep);
	struct pollfd p[SLOT_STREAMS + LINK_STREAM_END];

	p[SLOT_SIGNAL] = (struct pollfd){.fd = signals_fd(d->signals), .events = POLLIN};
	p[SLOT_PARENT] = (struct pollfd){.fd = d->parent_fd, .events = POLLIN};
	p[SLOT_PROXIES] = (struct pollfd){.fd = proxies_fd(), .events = POLLIN};
	p[SLOT_CARRIER] = (struct pollfd){.fd = carrier_fd(d->carrier), .events = POLLIN};
	connection_want(d->connection, &p[SLOT_CONTROL], &p[SLOT_DIRECT]);
	for (unsigned int s = 0; s < streams; s++)
		p[SLOT_STREAMS + s] = want_stream(d, s);
	if (poll(p, SLOT_STREAMS + streams, poll_timeout(d)) < 0) {
		if (errno != EINTR)
			d->own_error = -errno;
		return;
	}
	if (d->child_job)
		child_job_note_poll(d->child_job);
	if (p[SLOT_SIGNAL].revents)
		signals_read(d->signals);
	if (p[SLOT_PARENT].revents)
		follow_parent(d);
	if (p[SLOT_PROXIES].revents)
		proxies_bury();
	for (unsigned int s = 0; s < streams; s++)
		if (p[SLOT_STREAMS + s].revents)
			serve_stream(d, s, p[SLOT_STREAMS + s].revents);
	/* After the streams, so that what the job has printed precedes what it has sent. */
	if (p[SLOT_CARRIER].revents || carrier_has_work(d->carrier))
		check(d, carrier_serve(d->carrier));
	if (!connection_daemon(d->connection) && clock_ms() >= connection_redial_ms(d->connection))
		connection_redial(d->connection);
	process_pending(d);
}

/* Returns true if the user killed the job by a signal and nobody reads its remaining output. */
static bool is_abandoned(const struct deputy *d)
{
	return d->main_ended_ms && WIFSIGNALED(d->main_status) && !outputs_are_idle(d->outputs) &&
	       signals_forwarded(d->signals) & signal_bit(WTERMSIG(d->main_status)) &&
	       clock_ms() >= abandon_deadline_ms(d);
}

static bool is_finished(const struct deputy *d)
{
	const struct job_news *news = home_news(d->home);

	if (d->own_error || is_abandoned(d))
		return true;
	if (!news->has_ended)
		return false;
	/* A lost or parked job sends no more output: deliver only what has arrived. */
	if (news->is_lost || parking_is_parked(d->parking))
		return outputs_are_idle(d->outputs);
	/* At home, a signal would have ended the job in the middle of such a write. */
	return outputs_are_delivered(d->outputs) &&
	       (WIFSIGNALED(news->status) || !carrier_has_output(d->carrier));
}

/* --------------------------------------------------------------------------------- the end */

static struct deputy_end end_of_job(struct deputy *d)
{
	const struct job_news *news = home_news(d->home);
	const struct jobid_text job = jobid_str(connection_job(d->connection));
	struct deputy_end end = {.exit_status = RUN_EXIT_FAILED};
	int status = news->has_ended ? (int)news->status : d->main_status;

	if (news->has_ended && !news->is_lost && news->text)
		voice_say(&d->voice, "%s", news->text);
	if (d->opts->reports_usage && news->max_rss)
		voice_say(&d->voice, "job %s has used %s of CPU time and at most %s of memory",
			  job.s, human_usec(news->cpu_usec).s, human_bytes(news->max_rss).s);
	if (carrier_has_output(d->carrier))
		voice_say(&d->voice,
			  "job %s was killed, and its last output to a full socket is lost", job.s);
	if (d->own_error)
		voice_say(&d->voice, "cannot keep serving the job: %s", strerror(-d->own_error));
	else if (news->is_lost)
		voice_say(&d->voice, "job %s is lost: %s", job.s,
			  news->text ? news->text : "its node does not answer");
	else if (WIFSIGNALED(status))
		end.signal = WTERMSIG(status);
	/* Lost output or doubled input turns success into failure. */
	else if (WEXITSTATUS(status) ||
		 !(outputs_error(d->outputs) || inputs_have_failed(d->inputs)))
		end.exit_status = WEXITSTATUS(status);
	/* The parent knows nothing of MOSIX, and would take our status for the program's. */
	if (d->opts->automatic && (d->own_error || news->is_lost))
		end.signal = SIGKILL;
	if (d->opts->verbose)
		home_say_node_times(d->home);
	return end;
}

struct deputy_end deputy_run(struct deputy *d)
{
	struct deputy_end end;
	int status;

	/* The link frees a buffer whenever it runs empty. New pages each time would slow a pipe. */
	mallopt(M_MMAP_THRESHOLD, HEAP_KEPT_BYTES);
	mallopt(M_TRIM_THRESHOLD, HEAP_KEPT_BYTES);
	d->own_error = signals_take(d->signals);
	/* The caller of a restored job is not the one that it remembers. */
	if (!d->opts->restore)
		follow_parent(d);
	if (d->opts->automatic && d->opts->automatic->split)
		check(d, endpoint_control_put(d->ep, LINK_BEGIN, 0, nullptr, 0));
	if (!d->own_error)
		process_pending(d);
	while (!is_finished(d))
		poll_once(d);

	terminal_give_back(d->terminal);
	give_back_inputs(d);
	outputs_give_back(d->outputs);
	end = end_of_job(d);
	status = W_EXITCODE(end.exit_status, end.signal);
	(void)FAIL_POINT("deputy/delivered");
	if (home_news(d->home)->has_ended)
		connection_acknowledge_end(d->connection, status,
					   !status && (d->opts->queue || d->opts->on_end));
	return end;
}
