/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Dispatches the messages of mosixd, and tells a restarted mosixd all that it needs to know. */
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/protocol.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"
#include "common/version.h"
#include "job/guest/copy_container.h"
#include "job/guest/family/borrowed.h"
#include "job/guest/family/splitter.h"
#include "job/guest/guest.h"
#include "job/guest/measure/lister.h"
#include "job/guest/move/family_steps.h"
#include "job/guest/proc/accounts.h"
#include "job/guest/proc/of_home.h"
#include "job/guest/system_log.h"

static void on_order(struct guest *g, void *m)
{
	if (!g->copy.job)
		copy_container_prepare(m);
}

static void on_assign(struct guest *g, void *m)
{
	const Mosix__GuestAssign *a = m;

	if (a->protocol != MOSIX_PROTOCOL) {
		log_err("mosix-guest %s cannot work with the running mosixd, which is of another "
			"release; %s",
			MOSIX_VERSION, PROTOCOL_REMEDY);
		daemon_quit(g->daemon);
		return;
	}
	if (g->copy.job || !a->job || !a->gen || !a->cgroup || !a->tree) {
		log_err("mosix-guest: invalid assignment from mosixd");
		return;
	}
	g->copy.cgroup = strdup(a->cgroup);
	g->copy.tree = strdup(a->tree);
	g->assignment = msg_copy(&a->base);
	if (!g->copy.cgroup || !g->copy.tree || !g->assignment) {
		daemon_quit(g->daemon);
		return;
	}
	g->copy.job = a->job;
	g->copy.gen = a->gen;
	if (a->log_level == LOG_DEBUG)
		log_level = LOG_DEBUG;
	(void)prctl(PR_SET_NAME, "mosix-guest");
}

static void on_start(struct guest *g, void *m)
{
	_cleanup_fd_ int bundle = chan_take_fd(daemon_chan(g->daemon));

	streams_note_first_input(g->streams, &((Mosix__GuestStart *)m)->first_input);
	guest_start(g, m, bundle);
}

static void on_signal(struct guest *g, void *m)
{
	guest_signal_from_home(g, m);
}

/* SIGKILL for a deputy ends its whole job, which the same signal would not do without MOSIX. */
static void warn_of_losses(struct guest *g)
{
	const struct job_copy *c = &g->copy;

	if (!c->spec || !c->spec->automatic || job_copy_is_borrowed(c) || !job_copy_is_running(c))
		return;
	if (cgroup_pids(c->cgroup, NULL, 0) > 2 + job_copy_has_placeholder(c))
		daemon_tell_user(g->daemon,
				 "SIGKILL for process %u has also ended its descendants; other "
				 "signals do not",
				 c->spec->pid);
	if (streams_has_output(g->streams))
		daemon_tell_user(g->daemon,
				 "SIGKILL for process %u may have dropped its last output; other "
				 "signals do not",
				 c->spec->pid);
}

static void on_kill(struct guest *g, void *m)
{
	warn_of_losses(g);
	log_info("Job %s: killed at the request of its home", jobid_str(g->copy.job).s);
	daemon_quit(g->daemon);
}

static void on_exited_ack(struct guest *g, void *m)
{
	if (job_copy_state(&g->copy) == MOSIX__GUEST_STATE__GUEST_ENDED)
		daemon_quit(g->daemon);
}

static void on_check(struct guest *g, void *m)
{
	explain_request(g->explain, m);
}

static void on_prepare(struct guest *g, void *m)
{
	guest_destination_prepare(g, m);
}

static void on_begin(struct guest *g, void *m)
{
	guest_source_begin(g, m);
}

static void on_decision(struct guest *g, void *m)
{
	const Mosix__MoveDecision *d = m;
	const enum guest_event_kind kind = d->commit ? GUEST_ON_COMMIT : GUEST_ON_ABORT;

	if (d->job == g->copy.job)
		guest_step(g, (struct guest_event){.kind = kind, .move = d->move, .gen = d->gen});
}

static void on_passed_signals(struct guest *g, void *m)
{
	guest_take_passed_signals(g, m);
}

static void on_save(struct guest *g, void *m)
{
	guest_save_order(g, m);
}

static void on_lease(struct guest *g, void *m)
{
	lease_granted(g->lease, m);
}

static void on_name(struct guest *g, void *m)
{
	const Mosix__LookupKind kind = ((const Mosix__NameLookup *)m)->kind;

	if (kind == MOSIX__LOOKUP_KIND__LOOKUP_DNS || kind == MOSIX__LOOKUP_KIND__LOOKUP_KILL)
		tether_on_name_reply(g->tether, m);
	else if (kind == MOSIX__LOOKUP_KIND__LOOKUP_LOG)
		system_log_on_reply(m);
	else if (kind == MOSIX__LOOKUP_KIND__LOOKUP_PROCESS)
		of_home_on_reply(m);
	else if (kind == MOSIX__LOOKUP_KIND__LOOKUP_ACCOUNT)
		accounts_take_order(&g->copy, g->daemon, m);
	else
		user_names_on_reply(g->names, m);
}

static void on_pull_declined(struct guest *g, void *m)
{
	tether_on_declined(g->tether, m);
}

static void on_kill_order(struct guest *g, void *m)
{
	kill_orders_take(g->kill_orders, m);
}

static void on_kill_answer(struct guest *g, void *m)
{
	tether_on_kill_answer(g->tether, m);
}

static void on_list_request(struct guest *g, void *m)
{
	lister_look(((const Mosix__ProcessList *)m)->repeats);
}

static void on_split_result(struct guest *g, void *m)
{
	splitter_on_result(m);
}

static void on_look(struct guest *g, void *m)
{
	guest_source_freeze_for_memory(g);
	stats_wake(g->stats);
}

static void on_net(struct guest *g, void *m)
{
	stats_net(g->stats, m);
}

static void on_bulk(struct guest *g, void *m)
{
	guest_destination_bulk(g, m, chan_take_fd(daemon_chan(g->daemon)));
}

static void on_link_up(struct guest *g, void *m)
{
	streams_link_up(g->streams, m, chan_take_fd(daemon_chan(g->daemon)));
	family_steps_note_link(g);
}

static void on_link_down(struct guest *g, void *m)
{
	streams_link_down(g->streams);
}

static const struct {
	uint16_t type;
	const ProtobufCMessageDescriptor *descriptor;
	void (*handle)(struct guest *g, void *m);
} handlers[] = {
	{MOSIX__MSG_TYPE__MSG_GUEST_PREPARE, &mosix__guest_prepare__descriptor, on_order},
	{MOSIX__MSG_TYPE__MSG_GUEST_ASSIGN, &mosix__guest_assign__descriptor, on_assign},
	{MOSIX__MSG_TYPE__MSG_GUEST_START, &mosix__guest_start__descriptor, on_start},
	{MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL, &mosix__guest_signal__descriptor, on_signal},
	{MOSIX__MSG_TYPE__MSG_GUEST_KILL, &mosix__guest_ref__descriptor, on_kill},
	{MOSIX__MSG_TYPE__MSG_GUEST_EXITED_ACK, &mosix__guest_ref__descriptor, on_exited_ack},
	{MOSIX__MSG_TYPE__MSG_GUEST_CHECK_REQUEST, &mosix__guest_check_request__descriptor,
	 on_check},
	{MOSIX__MSG_TYPE__MSG_MOVE_PREPARE, &mosix__move_prepare__descriptor, on_prepare},
	{MOSIX__MSG_TYPE__MSG_MOVE_BEGIN, &mosix__move_begin__descriptor, on_begin},
	{MOSIX__MSG_TYPE__MSG_MOVE_DECISION, &mosix__move_decision__descriptor, on_decision},
	{MOSIX__MSG_TYPE__MSG_MOVE_SIGNALS_ORDER, &mosix__move_signals__descriptor,
	 on_passed_signals},
	{MOSIX__MSG_TYPE__MSG_MOVE_BULK, &mosix__move_ref__descriptor, on_bulk},
	{MOSIX__MSG_TYPE__MSG_CHECKPOINT_REQUEST, &mosix__checkpoint_request__descriptor, on_save},
	{MOSIX__MSG_TYPE__MSG_LEASE_GRANT, &mosix__lease__descriptor, on_lease},
	{MOSIX__MSG_TYPE__MSG_NAME_REPLY, &mosix__name_lookup__descriptor, on_name},
	{MOSIX__MSG_TYPE__MSG_PULL_DECLINED, &mosix__pull__descriptor, on_pull_declined},
	{MOSIX__MSG_TYPE__MSG_KILL_ORDER, &mosix__kill__descriptor, on_kill_order},
	{MOSIX__MSG_TYPE__MSG_KILL_ANSWER, &mosix__kill__descriptor, on_kill_answer},
	{MOSIX__MSG_TYPE__MSG_PROCESS_LIST_REQUEST, &mosix__process_list__descriptor,
	 on_list_request},
	{MOSIX__MSG_TYPE__MSG_SPLIT_RESULT, &mosix__split_result__descriptor, on_split_result},
	{MOSIX__MSG_TYPE__MSG_GUEST_STATS_REQUEST, &mosix__guest_ref__descriptor, on_look},
	{MOSIX__MSG_TYPE__MSG_GUEST_NET, &mosix__guest_net__descriptor, on_net},
	{MOSIX__MSG_TYPE__MSG_LINK_UP, &mosix__link_up__descriptor, on_link_up},
	{MOSIX__MSG_TYPE__MSG_LINK_DOWN, &mosix__guest_ref__descriptor, on_link_down},
};

static void on_frame(void *arg, const struct chan_frame *f)
{
	struct guest *g = arg;

	if (!g->copy.job && f->type != MOSIX__MSG_TYPE__MSG_GUEST_ASSIGN &&
	    f->type != MOSIX__MSG_TYPE__MSG_GUEST_PREPARE) {
		log_err("mosix-guest: message type %u from mosixd before an assignment", f->type);
		return;
	}
	if (f->type == MOSIX__MSG_TYPE__MSG_LINK) {
		streams_link_frame(g->streams, f);
		return;
	}
	for (size_t i = 0; i < ARRAY_SIZE(handlers); i++) {
		_cleanup_(msg_freep) void *m = NULL;

		if (handlers[i].type != f->type)
			continue;
		m = msg_unpack(handlers[i].descriptor, f->body, f->len);
		if (m)
			handlers[i].handle(g, m);
		else
			log_err("Job %s: malformed message of type %u from mosixd",
				jobid_str(g->copy.job).s, f->type);
		return;
	}
	log_warn("Job %s: unknown message type %u from mosixd", jobid_str(g->copy.job).s, f->type);
}

static void on_lost(void *arg)
{
	struct guest *g = arg;

	GUEST_STEP(g, CANCEL, .text = "mosixd has ended");
	streams_daemon_lost(g->streams);
	/* Without a job spec there is nothing to keep: the next daemon will not ask for us. */
	if (!g->copy.spec || g->copy.machine.state == GUEST_LOADED)
		daemon_quit(g->daemon);
}

static void on_back(void *arg)
{
	Mosix__GuestHello m = MOSIX__GUEST_HELLO__INIT;
	struct guest *g = arg;

	log_debug("Job %s: connected to mosixd again", jobid_str(g->copy.job).s);
	m.has_job = m.has_gen = m.has_state = m.has_move = m.has_pid = m.has_init_pid = true;
	m.has_home = m.has_protocol = true;
	m.protocol = MOSIX_PROTOCOL;
	m.job = g->copy.job;
	m.gen = g->copy.gen;
	m.state = job_copy_state(&g->copy);
	m.move = g->copy.machine.move;
	m.pid = (int32_t)getpid();
	m.init_pid = (int32_t)g->copy.init;
	m.home = jobid_home(g->copy.job);
	m.exited = guest_job_exited();
	m.has_cards = g->copy.spec && g->copy.spec->cards;
	m.cards = m.has_cards ? g->copy.spec->cards : 0;
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_GUEST_HELLO, &m.base);
	stats_soon(g->stats);
	lister_look(true);
}

void guest_announce_successor(struct guest *g)
{
	Mosix__GuestSuccessor m = MOSIX__GUEST_SUCCESSOR__INIT;
	struct proc_stat own = {0};

	m.has_pid = true;
	m.pid = (int32_t)getpid();
	m.has_pid_start = proc_stat(m.pid, &own) == 0;
	m.pid_start = own.start;
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_GUEST_SUCCESSOR, &m.base);
}

const struct daemon_handlers guest_daemon_handlers = {on_frame, on_lost, on_back};
