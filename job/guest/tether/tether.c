/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sorts each held call, and leads it to the module that its verdict names; see tether.h. */
#include "job/guest/tether/tether.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <utlist.h>
#include <linux/audit.h>
#include <linux/seccomp.h>

#include "ckpt/files/stat_shim.h"
#include "ckpt/process/far_semaphore.h"
#include "common/cleanup.h"
#include "common/mfs/job_marks.h"
#include "common/safe_text.h"
#include "job/container/descriptor_spec.h"
#include "job/guest/carried/kept_calls.h"
#include "job/guest/carried/socket_calls.h"
#include "job/guest/carried/trapped_calls.h"
#include "job/guest/event_loop.h"
#include "job/guest/tether/call_queue.h"
#include "job/guest/tether/claims.h"
#include "job/guest/tether/copy_filter.h"
#include "job/guest/tether/deputy_calls.h"
#include "job/guest/tether/device_opens.h"
#include "job/guest/tether/directory_locks.h"
#include "job/guest/tether/errand.h"
#include "job/guest/tether/filter.h"
#include "job/guest/tether/judge.h"
#include "job/guest/tether/mappings.h"
#include "job/guest/tether/name_queries.h"
#include "job/guest/tether/pulls.h"
#include "job/guest/tether/seeks.h"
#include "job/guest/tether/shared_input.h"
#include "job/guest/tether/stat_calls.h"

#define JUDGE_SECONDS 50
#define JUDGE_TRIES 2
#define TICK_SECONDS 0.25
#define CLAIM_SECONDS 0.001
/* Waiting input is here after these: the deputy learns of the wish, it sends, and we deliver. */
#define INPUT_ROUND_TRIPS 3
#define SEARCH_FIRST_SECONDS 0.001
#define SEARCH_LAST_SECONDS 0.5
#define CALL_32BIT (-32) /* takes the place of a number that means something else here */
#define SHARED_PIPE                                                \
	((struct verdict){VERDICT_PULL, .cause = PULL_SHARED_PIPE, \
			  .text = "it waits for a pipe that other processes read too"})
#define SHARED_DESCRIPTOR "it waits for a descriptor that other processes have too"
#define LOCKS_BESIDE_KEPT "it waits for a lock, and has inherited files at home"
#define LOOKS_AT_KEPT "it looks at an inherited descriptor through /dev/fd or /proc"

struct tether {
	struct job_copy *copy;
	struct daemon_connection *daemon;
	struct streams *streams;
	struct copy_filter filter;
	struct carried *carried;
	struct socket_calls *sockets;
	struct pulls pulls;
	struct name_queries queries;

	struct call_queue queue;
	bool has_lost_listener, has_refused_mapping, has_dialled_out, has_dialled_home;
	ev_timer tick;

	struct inspector numbers; /* for stat_calls.h */
	uint64_t numbered_serial;
	bool numbers_await_tick; /* or a call that needs home would come again without a pause */
	bool has_waited_for_numbers, has_refused_numbers;

	struct inspector judge;
	struct shared_input input;
	struct claims claims;
	ev_timer claims_look;
	ev_timer search; /* for reads of shared input */
	uint64_t judged_serial;

	struct errand *errand;
};

static void advance(struct tether *t);
static void sort_call(struct tether *t, struct call *c);

/* --------------------------------------------------------------------------------- calls */

static void let_go_on(struct tether *t, struct call *c)
{
	(void)call_queue_answer(&t->queue, c, 0, SECCOMP_USER_NOTIF_FLAG_CONTINUE);
}

static void refuse_mapping(struct tether *t, struct call *c)
{
	if (*c->verdict.text && !t->has_refused_mapping)
		daemon_tell_user(
			t->daemon,
			"%s, but that fails, because the programs that write the file cannot all "
			"come home; run them with mosix-run -h",
			text_make_safe(c->verdict.text));
	t->has_refused_mapping = true;
	(void)call_queue_answer(&t->queue, c, -ENODEV, 0);
}

/* If all its calls failed instead, it might loop, or report success. */
static void kill_32bit(struct tether *t, struct call *c)
{
	if (call_is_waiting(c)) {
		daemon_tell_user(t->daemon,
				 "a 32-bit process is killed, because it would see other device "
				 "and inode numbers than at home, and the job cannot come there; "
				 "use mosix-run -h, or --no-tether to accept that");
		(void)kill(c->what.tid, SIGKILL);
	}
	(void)call_queue_answer(&t->queue, c, -ENOSYS, 0);
}

static void judge_again(struct call *c)
{
	c->is_judged = false;
	c->verdict = (struct verdict){0};
}

/* Ends the wait of a call for which the job will not come home. */
static void decline(struct tether *t, struct call *c)
{
	if (c->verdict.fallback) {
		c->verdict.kind = c->verdict.fallback;
		c->is_judged = true;
	}
	if (c->verdict.must_wait || c->verdict.fallback)
		return;
	if (c->verdict.meets_stranger)
		(void)call_queue_answer(&t->queue, c, c->verdict.result, 0);
	else if (c->verdict.cause == PULL_DEVICE) /* after ESTALE, the stat shim calls again */
		(void)call_queue_answer(&t->queue, c,
					stat_shim_serves(c->what.number) ? -ESTALE : -ENODEV, 0);
	else if (c->what.number == CALL_32BIT)
		kill_32bit(t, c);
	else if (tether_is_ipc_call(c->what.number))
		(void)call_queue_answer(&t->queue, c, -ENOSYS, 0);
	else if (c->what.number == SYS_mmap && mapping_may_write(&c->what))
		refuse_mapping(t, c);
	else if (c->verdict.cause == PULL_SHARED_PIPE)
		judge_again(c);
	else
		let_go_on(t, c);
}

/* ------------------------------------------------------------------------------- judging */

static bool awaits_in_vain(const struct tether *t, const struct awaited_input *a)
{
	for (size_t i = 0; copy_filter_has_traps(&t->filter) && i < MIN(a->count, AWAITED_MAX); i++)
		if (!a->list[i].name[AWAITED_NAME_MAX - 1] &&
		    trapped_call_is_deaf(t->carried, a->list[i].name))
			return true;
	return false;
}

static void carry_out(struct tether *t, struct call *c, const struct judgement *j)
{
	const enum fetched fetched = shared_input_fetch(&t->input, &j->input);

	c->is_judged = true;
	c->verdict = j->verdict;
	t->has_dialled_out |= c->verdict.dials_out;
	c->verdict.text[sizeof(c->verdict.text) - 1] = '\0';
	if (c->verdict.is_datagram)
		pulls_count_datagram(&t->pulls, &c->verdict);
	if (c->verdict.kind == VERDICT_QUERY) {
		const int r = name_queries_take(&t->queries, c, &j->name);

		c->verdict.result = r < 0 ? r : (int)j->name.len;
		c->verdict.kind = c->verdict.result ? VERDICT_DONE : VERDICT_GO_ON;
	}
	if (fetched == FETCHED_NEEDS_HOME)
		c->verdict = SHARED_PIPE;
	/* A call without a wait must find the input that is there. */
	if (fetched == FETCHED_FOR_POLL ||
	    (fetched == FETCHED_FOR_READ && held_call_is_nonblocking(&c->what))) {
		c->verdict.kind = VERDICT_CALL;
		c->for_deputy = (struct deputy_call){LINK_CALL_POLL, {LINK_CONTROL}};
		c->round_trips = INPUT_ROUND_TRIPS;
	}
	if (awaits_in_vain(t, &j->input))
		c->verdict = (struct verdict){VERDICT_PULL, .must_wait = true,
					      .text = SHARED_DESCRIPTOR};
	if (c->verdict.kind == VERDICT_SOCKET && (c->socket = malloc(sizeof(*c->socket))))
		*c->socket = j->socket;
	else if (c->verdict.kind == VERDICT_SOCKET)
		c->verdict.kind = VERDICT_PULL;
	if (c->verdict.kind == VERDICT_LEADS)
		streams_tell_deputy(t->streams, LINK_LEADS, c->what.number == SYS_setsid);
	if (c->verdict.kind == VERDICT_GO_ON || c->verdict.kind == VERDICT_LEADS)
		let_go_on(t, c);
	else if (c->verdict.kind == VERDICT_DONE)
		(void)call_queue_answer(&t->queue, c, c->verdict.result, 0);
	else if (c->verdict.kind == VERDICT_REFUSED)
		refuse_mapping(t, c);
}

static void on_verdict(void *arg, void *judgement)
{
	struct tether *t = arg;
	struct call *c = call_queue_find(&t->queue, t->judged_serial);

	if (c && judgement)
		carry_out(t, c, judgement);
	else if (c && ++c->tries == JUDGE_TRIES)
		decline(t, c);
	advance(t);
}

/* A job may read very often, and that verdict needs none of its memory. */
static void judge_read(struct tether *t, struct call *c)
{
	struct judgement j = {0};

	awaited_input_add(&j.input, &c->what);
	carry_out(t, c, &j);
}

/* One read that the filter has missed is followed by more, so the judge looks for them. */
static void fetch_sampled(struct tether *t, const struct awaited_input *a)
{
	const enum fetched fetched = job_copy_is_running(t->copy)
					     ? shared_input_fetch_sampled(&t->input, a)
					     : FETCHED_NOTHING;

	if (fetched == FETCHED_NEEDS_HOME)
		pulls_ask_for(&t->pulls, &SHARED_PIPE, 0);
	else if (awaits_in_vain(t, a))
		tether_pull(t, SHARED_DESCRIPTOR);
	t->search.repeat =
		fetched == FETCHED_FOR_READ ? SEARCH_FIRST_SECONDS : t->search.repeat * 1.3;
	if (t->search.repeat > SEARCH_LAST_SECONDS || t->search.repeat <= 0)
		t->search.repeat = copy_filter_has_traps(&t->filter) ? SEARCH_LAST_SECONDS : 0;
	ev_timer_again(event_loop, &t->search);
}

static void on_searched(void *arg, void *judgement)
{
	const struct judgement *j = judgement;

	if (j)
		fetch_sampled(arg, &j->input);
	advance(arg);
}

static void on_search_due(struct ev_loop *loop, ev_timer *w, int revents)
{
	static const struct tether_question search = {.call.number = AWAITED_SEARCH};
	struct tether *t = w->data;

	if (!job_copy_is_running(t->copy) || !t->copy->init)
		ev_timer_stop(loop, w);
	else if (!inspector_is_busy(&t->judge))
		inspector_ask(&t->judge, &tether_judge, &search, JUDGE_SECONDS, on_searched);
}

void tether_note_awaited(struct tether *t, const struct awaited_input *a)
{
	if (!ev_is_active(&t->search))
		fetch_sampled(t, a);
}

void tether_pack(const struct tether *t, struct packer *p)
{
	pack_u64(p, streams_find_settled(t->streams));
	pack_u8(p, t->input.has_locked);
}

void tether_unpack(struct tether *t, struct unpacker *u)
{
	if (!u->len)
		return;
	streams_note_settled(t->streams, unpack_u64(u));
	t->input.has_locked = unpack_bool(u);
}

bool tether_has_locked(const struct tether *t)
{
	return t->input.has_locked;
}

void tether_note_lent(struct tether *t, unsigned int stream)
{
	t->input.inputs[stream].is_open |= stream != LINK_CONTROL;
}

static void judge_call(struct tether *t, const struct call *c)
{
	struct tether_question question = {
		.call = c->what,
		.is_for_deputy = c->verdict.fallback == VERDICT_CALL,
		.may_pass_extras = trapped_call_sort(t->carried, &c->what) == SOCKET_USE_DOUBT,
		.may_need_home = carried_may_need_home(t->carried),
		.has_query_sockets = t->queries.server_count,
		.has_dialled_out = t->has_dialled_out,
		.has_dialled_home = t->has_dialled_home};

	if (!trapped_call_find_peer(t->carried, &c->what, &question.peer))
		return;
	t->judged_serial = c->serial;
	inspector_ask(&t->judge, &tether_judge, &question, JUDGE_SECONDS, on_verdict);
}

/* -------------------------------------------------------------------------- file numbers */

/* Returns true if that is news. */
static bool lose_home_numbers(struct tether *t)
{
	if (t->copy->has_own_numbers || !stat_view_is_translated(&t->copy->view))
		return false;
	t->copy->has_own_numbers = true;
	job_mark_clear(t->copy->job, JOB_MARK_HOME_NUMBERS);
	return true;
}

void tether_note_own_numbers(struct tether *t, int error)
{
	if (!lose_home_numbers(t))
		return;
	daemon_tell_user(t->daemon,
			 "a process sees other device and inode numbers than at home (%s); "
			 "mosix-run -h avoids that",
			 stat_call_explain(error));
}

static void pull_for_numbers(struct tether *t, int error)
{
	struct verdict v = {.must_wait = true};

	snprintf(v.text, sizeof(v.text),
		 "a process that cannot get home's file numbers (%s) calls stat()",
		 stat_call_explain(error));
	if (!job_copy_is_at_home(t->copy))
		pulls_ask_for(&t->pulls, &v, 0);
	else if (!t->has_waited_for_numbers)
		daemon_tell_user(t->daemon,
				 "a process waits in stat() until it can get the device and inode "
				 "numbers that the job knows (%s)",
				 stat_call_explain(error));
	t->has_waited_for_numbers = t->numbers_await_tick = true;
}

static void refuse_numbers(struct tether *t, struct call *c)
{
	if (!t->has_refused_numbers)
		daemon_tell_user(t->daemon,
				 "stat() fails in a traced process, because it would give other "
				 "device and inode numbers than at home; use mosix-run -h, or "
				 "--no-tether to accept that");
	t->has_refused_numbers = true;
	(void)call_queue_answer(&t->queue, c, -EPERM, 0);
}

static void on_numbered(void *arg, void *answer_of_inspector)
{
	const struct stat_outcome *outcome = answer_of_inspector;
	struct tether *t = arg;
	struct call *c = call_queue_find(&t->queue, t->numbered_serial);

	if (outcome && outcome->is_spent)
		inspector_stop(&t->numbers);
	if (outcome && outcome->needs_home)
		pull_for_numbers(t, outcome->error);
	else if (outcome && outcome->error)
		tether_note_own_numbers(t, outcome->error);
	if (c && outcome && outcome->must_fail) {
		refuse_numbers(t, c);
	} else if (c && outcome && call_is_waiting(c)) {
		t->numbers_await_tick = true;
		DL_DELETE(t->queue.calls, c); /* so that the others get their turn */
		DL_APPEND(t->queue.calls, c);
	} else if (c && outcome) {
		call_queue_forget(&t->queue, c);
	} else if (c && ++c->tries >= JUDGE_TRIES) {
		if (c->what.number == SYS_set_tid_address)
			let_go_on(t, c);
		else
			pull_for_numbers(t, -ETIMEDOUT);
	}
	advance(t);
}

bool tether_may_trace(const struct tether *t)
{
	return inspector_is_busy(&t->numbers);
}

static void serve_stat_call(struct tether *t, const struct call *c)
{
	const struct stat_call question = {c->what, c->address, getpid(), c->listener, c->id};

	if (inspector_is_busy(&t->numbers) || t->numbers_await_tick)
		return;
	t->numbered_serial = c->serial;
	inspector_ask(&t->numbers, &stat_calls, &question, JUDGE_SECONDS, on_numbered);
}

/* --------------------------------------------------------------------------------- pulls */

bool tether_needs_home(void)
{
	return pulls_were_asked();
}

void tether_pull(const struct tether *t, const char *why)
{
	pulls_ask(&t->pulls, why);
}

void tether_on_declined(struct tether *t, const Mosix__Pull *m)
{
	struct call *c = call_queue_find(&t->queue, m->call);

	pulls_note_declined(&t->pulls, m);
	if (m->cause == PULL_DEVICE)
		device_opens_fail();
	t->input.stays |= m->cause == PULL_SHARED_PIPE;
	if (c && c->verdict.kind == VERDICT_PULL && c->verdict.cause == PULL_SERVER && m->stays &&
	    !c->verdict.must_wait && !c->verdict.fallback)
		(void)call_queue_answer(&t->queue, c, -EHOSTUNREACH, 0);
	else if (c && c->verdict.kind == VERDICT_PULL)
		decline(t, c);
	advance(t);
}

void tether_on_name_reply(struct tether *t, const Mosix__NameLookup *m)
{
	if (m->kind == MOSIX__LOOKUP_KIND__LOOKUP_DNS) {
		name_queries_on_reply(&t->queries, m);
	} else {
		errand_take_name_reply(t->errand, m);
		advance(t);
	}
}

/* ------------------------------------------------------------------------------- errands */

static void start_errand(struct tether *t, struct call *c)
{
	if (!errand_can_start(t->errand) || !call_is_waiting(c))
		return;
	if (c->for_deputy.kind == LINK_CALL_CLAIM && !claims_begin(&t->claims, &c->for_deputy))
		return;
	if (c->verdict.kind == VERDICT_CALL)
		errand_start_call(t->errand, &c->what, &c->for_deputy);
	else
		errand_start_kill(t->errand, &c->what, c->verdict.kind == VERDICT_GROUP);
}

static void end_round_trip(struct tether *t)
{
	struct call *c, *next;

	errand_end(t->errand);
	DL_FOREACH_SAFE (t->queue.calls, c, next) {
		if (!c->round_trips || !errand_is_for(t->errand, &c->what))
			continue;
		if (--c->round_trips == 0)
			let_go_on(t, c);
	}
}

static void deliver_result(struct tether *t, const struct errand_result *r)
{
	const uint32_t flags = r->is_for_group ? SECCOMP_USER_NOTIF_FLAG_CONTINUE : 0;
	struct call *c, *next;

	DL_FOREACH_SAFE (t->queue.calls, c, next) {
		if (errand_is_for(t->errand, &c->what) &&
		    call_queue_answer(&t->queue, c, flags ? 0 : r->value, flags)) {
			errand_end(t->errand);
			return;
		}
	}
	errand_await_caller(t->errand);
}

/* A freeze may have ended the call, or the claim was made for a sleeper. */
static void deliver_claim(struct tether *t, const struct errand_result *r)
{
	const uint32_t go_on = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
	struct call *c;
	int error;

	DL_FOREACH (t->queue.calls, c)
		if (errand_is_for(t->errand, &c->what) && c->what.args[2] == r->what.args[2])
			break;
	error = claims_finish(&t->claims, c ? &c->what : nullptr, &r->call, r->value);
	if (c && (!call_queue_answer(&t->queue, c, error, error ? 0 : go_on) || error))
		claims_forget(&t->claims, r->what.tid);
	if (c || claims_end_at_once(&t->claims, &r->call))
		errand_end(t->errand);
	else
		errand_await_caller(t->errand);
}

static void advance_errand(struct tether *t)
{
	const struct errand_result *r = errand_find_result(t->errand);

	if (!r)
		errand_serve(t->errand);
	else if (r->call.kind == LINK_CALL_CLAIM)
		deliver_claim(t, r);
	else if (awaited_input_is_call(r->what.number))
		end_round_trip(t);
	else
		deliver_result(t, r);
}

void tether_on_result(struct tether *t, int64_t result)
{
	if (errand_take_result(t->errand, result))
		tether_pull(t, "it gets tasks that are too small for another node");
	if (errand_find_result(t->errand))
		advance(t);
}

void tether_on_kill_answer(struct tether *t, const Mosix__Kill *m)
{
	errand_take_kill_answer(t->errand, m);
	if (errand_find_result(t->errand))
		advance(t);
}

/* A post cannot fail. The job waits for it only at home, where no barrier holds its next step. */
static void judge_for_deputy(struct tether *t, struct call *c)
{
	const bool is_for_deputy = deputy_call_translate(&t->input, &c->what, &c->for_deputy);

	/* Only the judge can tell a relayed file from one that the job has opened anew. */
	if (c->what.number == SYS_lseek &&
	    (is_for_deputy || descriptor_spec_may_append_until_seek(t->copy->spec))) {
		c->verdict.fallback = is_for_deputy ? VERDICT_CALL : VERDICT_GO_ON;
		return;
	}
	c->is_judged = true;
	c->verdict.kind = VERDICT_CALL;
	if (!is_for_deputy && c->what.number == FAR_CALL)
		(void)call_queue_answer(&t->queue, c, -EBADF, 0);
	else if (!is_for_deputy)
		let_go_on(t, c);
	else if (deputy_call_is_lock(c->what.number))
		(void)call_queue_answer(&t->queue, c, -ENOLCK, 0);
	else if (c->for_deputy.kind == LINK_CALL_POST && !job_copy_is_at_home(t->copy))
		(void)call_queue_answer(
			&t->queue, c,
			streams_call(t->streams, LINK_CALL_POST, c->for_deputy.args) < 0
				? -FAR_AGAIN
				: 0,
			0);
}

static void judge_claim(struct call *c)
{
	c->is_judged = true;
	c->verdict.kind = VERDICT_CALL;
}

/* Leaves only the locks of directory_locks.h to the judge. */
static void judge_lock(struct tether *t, struct call *c)
{
	const Mosix__JobSpec *spec = t->copy->spec;

	t->input.has_locked = true;
	if (directory_lock_is(&c->what))
		return;
	for (size_t i = 0; spec->automatic && i < spec->n_file_fds; i++) {
		if (spec->file_fds[i] == (uint32_t)c->what.args[0]) {
			judge_for_deputy(t, c);
			return;
		}
	}
	c->is_judged = trapped_call_takes_turn(t->carried, &c->what);
	if (c->is_judged)
		c->verdict = (struct verdict){VERDICT_PULL, .text = LOCKS_BESIDE_KEPT};
	else if (job_copy_is_at_home(t->copy) ||
		 !directory_lock_is_on_output(&c->what, streams_stdio(t->streams)))
		let_go_on(t, c);
}

static void judge_file_call(struct tether *t, struct call *c)
{
	const int fd = deputy_call_find_lent(&t->input, &c->what);

	if (fd >= 0) {
		t->input.has_locked |= deputy_call_is_lock(c->what.number);
		c->is_judged = true;
		c->verdict.kind = VERDICT_PULL;
		snprintf(c->verdict.text, sizeof(c->verdict.text),
			 "it needs the output file behind descriptor %d", fd);
	} else if (c->what.number == SYS_flock) {
		judge_lock(t, c);
	} else if (!seek_is_call(c->what.number) ||
		   !descriptor_spec_may_append_until_seek(t->copy->spec)) {
		let_go_on(t, c);
	}
}

bool tether_lets_go(struct tether *t, struct err *why)
{
	if (!socket_calls_let_go(t->sockets))
		return err_set(why, false, "it is making a connection; try again in a moment");
	if (!kept_calls_let_go(t->daemon))
		return err_set(why, false, "it is using a file of its home; try again in a moment");
	return errand_lets_go(t->errand, why);
}

/* ------------------------------------------------------------------------------ the loop */

/* If nobody listens here either, this kernel refuses the call just as that of home would. */
static void advance_socket(struct tether *t, struct call *c)
{
	const int outcome = socket_calls_advance(
		t->sockets, &(struct socket_call){c->listener, c->id, &c->what, c->socket});

	c->verdict.fallback = outcome == SOCKET_CALL_FINDS_NO_ROOM ? VERDICT_SOCKET : VERDICT_GO_ON;
	t->has_dialled_home |= outcome == 0 || outcome == -EINPROGRESS;
	if (outcome == SOCKET_CALL_NEEDS_HOME || outcome == SOCKET_CALL_FINDS_NO_ROOM)
		c->verdict.kind = VERDICT_PULL;
	else if (outcome == SOCKET_CALL_GOES_ON ||
		 (outcome == -ECONNREFUSED && c->verdict.service.kind == SERVICE_TCP &&
		  !c->verdict.meets_stranger))
		let_go_on(t, c);
	else if (outcome != SOCKET_CALL_WAITS)
		(void)call_queue_answer(&t->queue, c, outcome, 0);
}

static void advance_kept(struct tether *t, struct call *c)
{
	int64_t result = 0;
	const enum kept_call_state state =
		call_is_waiting(c) ? kept_call_advance(t->carried, t->copy, &c->what, &result)
				   : KEPT_CALL_DONE;

	if (state == KEPT_CALL_DONE)
		(void)call_queue_answer(&t->queue, c, result, 0);
	else if (state == KEPT_CALL_UNMADE)
		pulls_ask_for_call(&t->pulls, c);
}

static void advance_sockets(struct tether *t)
{
	struct call *c, *next;

	DL_FOREACH_SAFE (t->queue.calls, c, next) {
		if (c->verdict.kind == VERDICT_SOCKET)
			advance_socket(t, c);
		else if (c->verdict.kind == VERDICT_KEPT)
			advance_kept(t, c);
		else if (c->verdict.kind == VERDICT_FLUSH &&
			 carried_has_passed(t->carried, c->fence))
			sort_call(t, c);
	}
	socket_calls_serve(t->sockets);
	pulls_ask_for_wish(&t->pulls);
}

void tether_serve_sockets(struct tether *t)
{
	advance(t);
}

/* Takes each call as far as it can go now. */
static void advance(struct tether *t)
{
	struct call *c;

	if (job_copy_is_running(t->copy))
		advance_sockets(t);
	advance_errand(t);
	DL_FOREACH (t->queue.calls, c) {
		if (stat_call_is_known(c->what.number) && !c->is_judged)
			serve_stat_call(t, c);
		else if (!c->is_judged && !inspector_is_busy(&t->judge))
			judge_call(t, c);
		else if (c->verdict.kind == VERDICT_SIGNAL || c->verdict.kind == VERDICT_GROUP ||
			 c->verdict.kind == VERDICT_CALL)
			start_errand(t, c);
		else if (c->verdict.kind == VERDICT_PULL)
			pulls_ask_for_call(&t->pulls, c);
	}
	if (!t->queue.calls && !errand_is_active(t->errand) && !carried_find_wish(t->carried))
		ev_timer_stop(event_loop, &t->tick);
	else if (!ev_is_active(&t->tick))
		ev_timer_again(event_loop, &t->tick);
}

void tether_before_wait(struct tether *t)
{
	struct deputy_call claim;
	struct held_call sleeper;

	if (!job_copy_is_running(t->copy))
		return;
	device_opens_before_wait();
	if (!errand_is_active(t->errand) && claims_find_sleeper(&t->claims, &sleeper, &claim) &&
	    errand_can_start(t->errand) && claims_begin(&t->claims, &claim))
		errand_start_call(t->errand, &sleeper, &claim);
	if (t->claims.must_look && !ev_is_active(&t->claims_look)) {
		ev_timer_set(&t->claims_look, CLAIM_SECONDS, 0);
		ev_timer_start(event_loop, &t->claims_look);
	}
	t->claims.must_look = false;
}

static void on_claims_look(struct ev_loop *loop, ev_timer *w, int revents)
{
	advance(w->data);
}

static void on_tick(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct tether *t = w->data;

	t->numbers_await_tick = false;
	call_queue_prune(&t->queue);
	advance(t);
}

static void pull_for(struct call *c, const char *deed, int fd)
{
	c->is_judged = c->verdict.must_wait = true;
	c->verdict.kind = VERDICT_PULL;
	snprintf(c->verdict.text, sizeof(c->verdict.text), "it %s descriptor %d", deed, fd);
}

/* True for a signal or a post, after which others may look for what the job has sent. */
static bool is_news(const struct held_call *call)
{
	return call->number == SYS_kill || (call->number == FAR_CALL && call->args[0] == FAR_POST);
}

/* Only the judge can read the address of a message. A stream ignores it, except to connect. */
static bool may_name_address(const struct tether *t, const struct held_call *call)
{
	struct held_fd_name protocol;

	if ((call->number != SYS_sendmsg && call->number != SYS_sendmmsg) ||
	    !tether_filter_holds_sockets(t->copy))
		return false;
	protocol = held_call_protocol(call);
	return call->args[2 + (call->number == SYS_sendmmsg)] & MSG_FASTOPEN ||
	       !strncmp(protocol.s, "UDP", strlen("UDP")) || !strcmp(protocol.s, "UNIX") ||
	       !strcmp(protocol.s, "NETLINK");
}

/* Returns false if the call does not concern the carried descriptors. */
static bool sort_carried(struct tether *t, struct call *c, const struct seccomp_data *data)
{
	const int used = copy_filter_has_traps(&t->filter)
				 ? trapped_call_find_use(t->carried, &c->what)
				 : -1;
	const struct carried_entry *seen = trapped_call_find_seen(t->carried, &c->what);
	const enum socket_use use = trapped_call_sort(t->carried, &c->what);

	if (kept_call_find_relayed(t->copy->spec, &c->what) >= 0) {
		(void)kept_call_resume(&c->what);
		c->is_judged = true;
		c->verdict.kind = VERDICT_KEPT;
	} else if (used >= 0 || seen) {
		if (seen)
			c->verdict = (struct verdict){VERDICT_PULL, .must_wait = true,
						      .text = LOOKS_AT_KEPT};
		else
			pull_for(c, "uses the inherited", used);
		c->is_judged = true;
		if (kept_call_can_be_made(&c->what))
			c->verdict.fallback = VERDICT_KEPT;
		if (kept_call_resume(&c->what) || kept_call_spares_pull(t->carried, &c->what))
			c->verdict.kind = VERDICT_KEPT;
	} else if (copy_filter_is_trapped(&t->filter, data)) {
		trapped_call_note_vain(t->carried, &c->what);
		if (trapped_call_may_name_kept(t->carried, &c->what))
			return true;
		(void)call_queue_answer(&t->queue, c, 0, SECCOMP_USER_NOTIF_FLAG_CONTINUE);
	} else if (use == SOCKET_USE_HARMLESS) {
		if (may_name_address(t, &c->what))
			return true;
		(void)call_queue_answer(&t->queue, c, 0, SECCOMP_USER_NOTIF_FLAG_CONTINUE);
	} else if (use == SOCKET_USE_ACCEPT) {
		pull_for(c, "accepts a client at", (int)c->what.args[0]);
		c->verdict.kind = VERDICT_SOCKET;
	} else if (use == SOCKET_USE_NEEDS_HOME) {
		pull_for(c, "uses credentials or urgent data on", (int)c->what.args[0]);
	} else if (is_news(&c->what) && carried_count(t->carried) && job_copy_is_running(t->copy)) {
		c->fence = carried_fence(t->carried);
		c->is_judged = true;
		c->verdict.kind = VERDICT_FLUSH;
	} else {
		return use == SOCKET_USE_DOUBT;
	}
	return true;
}

static void on_call(void *tether, struct call *c, const struct seccomp_data *data)
{
	struct tether *t = tether;

	if (c->what.number == SYS_pidfd_open)
		c->what.args[1] = 0; /* the errand is a kill() with this signal */
	if (data->arch != AUDIT_ARCH_X86_64) {
		c->what.number = CALL_32BIT;
		c->is_judged = true;
		c->verdict = (struct verdict){VERDICT_PULL, .text = "it starts a 32-bit program"};
	} else if (stat_shim_serves(c->what.number) && c->what.args[0] == UINT64_MAX &&
		   c->what.args[1] == (KEY_OF_KEPT | KEY_OF_DEVICE) &&
		   !job_copy_is_at_home(t->copy)) {
		c->is_judged = true;
		c->verdict = (struct verdict){VERDICT_PULL, .cause = PULL_DEVICE,
					      .text = "it looks at a device"};
	} else if (!tether_filter_is_address_call(t->copy, &c->what) && !sort_carried(t, c, data)) {
		sort_call(t, c);
	}
}

/* Deals with a call that needs no judge. */
static void sort_call(struct tether *t, struct call *c)
{
	judge_again(c);
	c->is_judged = errand_is_from_proxy(t->errand, &c->what);
	if (c->is_judged)
		c->verdict.kind = VERDICT_SIGNAL;
	else if (claims_find(&t->claims, &c->what, &c->for_deputy))
		judge_claim(c);
	else if (c->what.number == SYS_read && t->copy->spec->automatic)
		judge_read(t, c);
	else if (c->what.number == SYS_read)
		let_go_on(t, c);
	else if (c->what.number == SYS_mmap && mapping_is_harmless(t->copy, &c->what))
		let_go_on(t, c);
	else if (deputy_call_needs_file(c->what.number) && descriptor_spec_has_lent(t->copy->spec))
		judge_file_call(t, c);
	else if (c->what.number == SYS_flock)
		judge_lock(t, c);
	else if (deputy_call_is_known(c->what.number))
		judge_for_deputy(t, c);
}

static void on_change(void *tether)
{
	advance(tether);
}

int tether_add_devices(const struct tether *t, struct err *e)
{
	return device_opens_begin(&t->pulls, e);
}

void tether_restart_calls(void *tether)
{
	call_queue_restart(&((struct tether *)tether)->queue);
}

void tether_listen(void *tether, int fd)
{
	struct tether *t = tether;

	t->has_lost_listener |= !call_queue_listen(&t->queue, fd);
}

int tether_check(struct tether *t, struct err *e)
{
	/* The worker has warned of a restore in which no process has got the filter. */
	if (!call_queue_has_listened(&t->queue))
		(void)lose_home_numbers(t);
	if (!t->has_lost_listener)
		return 0;
	return err_set(e, -ENOMEM,
		       "cannot serve the job's system calls: the node is out of memory or threads");
}

int tether_take_over(struct tether *t)
{
	if (!call_queue_has_listened(&t->queue))
		return 0;
	if (call_queue_take_over(&t->queue) < 0)
		return -EAGAIN;
	/* The judge has died with the guest, which says nothing about its call. */
	inspector_stop(&t->judge);
	advance(t);
	return 0;
}

const struct sock_fprog *tether_filter(struct tether *t)
{
	return copy_filter_make(&t->filter, t->copy);
}

struct tether *tether_new(struct job_copy *copy, struct daemon_connection *daemon,
			  struct streams *streams, struct carried *carried)
{
	_cleanup_free_ struct tether *t = malloc(sizeof(*t));

	if (!t)
		return NULL;
	*t = (struct tether){.copy = copy, .daemon = daemon, .streams = streams};
	t->numbers = t->judge = (struct inspector){.copy = copy, .arg = t};
	t->input = (struct shared_input){.copy = copy, .streams = streams};
	t->claims = (struct claims){.copy = copy, .streams = streams};
	ev_timer_init(&t->tick, on_tick, 0, TICK_SECONDS);
	ev_timer_init(&t->search, on_search_due, 0, 0);
	ev_timer_init(&t->claims_look, on_claims_look, 0, 0);
	t->tick.data = t->search.data = t->claims_look.data = t;
	t->carried = carried;
	t->queue = (struct call_queue){.on_call = on_call, .on_change = on_change, .arg = t};
	t->pulls = (struct pulls){.copy = copy, .daemon = daemon, .carried = carried};
	t->queries = (struct name_queries){.daemon = daemon};
	t->sockets = socket_calls_new(carried, streams_lane(streams));
	t->errand = errand_new(copy, daemon, streams);
	if (t->sockets && t->errand)
		return steal_ptr(t);
	free(t->sockets);
	free(t->errand);
	return NULL;
}
