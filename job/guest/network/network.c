/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the job's own network through its moves; see network.h. */
#include "job/guest/network/network.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/engine/engine.h"
#include "ckpt/sockets/inner_connections.h"
#include "ckpt/sockets/live_sockets.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/interface.h"
#include "common/net/message.h"
#include "common/system/proc.h"
#include "job/container/home_addresses.h"
#include "job/container/loopback_servers.h"
#include "job/container/network.h"
#include "job/guest/event_loop.h"
#include "job/guest/measure/serving.h"
#include "job/guest/network/relay_connection.h"

#define SETTLE_SECONDS 2.0
#define CLOSING_MAX 65536 /* as many as the relay keeps */

#define RUNNING MOSIX__COPY_STATE__COPY_RUNNING
#define ARRIVING MOSIX__COPY_STATE__COPY_ARRIVING

/* Enters the job's network namespace until the end of the block. @former is negative on failure. */
#define IN_JOB_NETWORK(n, former) _cleanup_(netns_leave) int former = netns_enter((n)->ns)

struct network {
	const struct job_copy *copy;
	const Mosix__JobNetwork *spec; /* NULL if the job shares the node's network */
	int ns;                        /* -1 until the job exists */
	struct relay_report report;
	struct relay_connection *relay;
	struct serving *serving;
	struct socket_table table; /* from network_hold() to network_take() */
	struct live_sockets sockets;
	ev_timer settled; /* expires when the job has run for a moment after a move */
};

static void report_state(struct network *n, Mosix__CopyState state)
{
	n->report.state = state;
	relay_connection_report(n->relay);
}

static int report_and_wait(struct network *n, Mosix__CopyState state)
{
	n->report.state = state;
	return relay_connection_report_and_wait(n->relay);
}

void network_begin(struct network *n, uint32_t source)
{
	n->spec = n->copy->spec->network;
	n->report.other = source;
	if (n->spec)
		report_state(n, ARRIVING);
}

int network_prepare(struct network *n, struct err *e)
{
	int r;

	if (!n->spec)
		return 0;
	r = home_addresses_allow_bind(n->spec, n->copy->cgroup);
	if (r < 0)
		log_warn("Job %s: it cannot bind to the addresses of its home: %s",
			 jobid_str(n->copy->job).s, strerror(-r));
	r = home_addresses_lead_ports(n->spec, n->copy->cgroup);
	return r < 0 ? err_sys(e, r, "--home-port needs BPF for control groups on this node") : 0;
}

static int set_up_namespace(struct network *n, pid_t pid, bool restoring, struct err *e)
{
	_cleanup_(netns_leave) int former = -1;
	int r;

	n->ns = proc_open(pid, "ns/net");
	former = n->ns < 0 ? n->ns : netns_enter(n->ns);
	if (former < 0)
		return err_sys(e, former, "cannot enter the job's network namespace");
	n->report.device = network_set_up(n->spec->address, n->spec->prefix, restoring, e);
	if (n->report.device < 0)
		return n->report.device;
	r = loopback_servers_open(n->spec);
	if (r < 0)
		log_warn("Job %s: its published ports cannot reach servers on its loopback: %s",
			 jobid_str(n->copy->job).s, strerror(-r));
	r = restoring ? live_sockets_prepare(&n->sockets) : 0;
	return r < 0 ? err_sys(e, r, "cannot protect the connections inside the job") : 0;
}

int network_start(void *n, pid_t pid, struct err *e)
{
	const int r = set_up_namespace(n, pid, false, e);

	if (r == 0)
		network_run(n);
	return r;
}

/* ------------------------------------------------------------------ source */

/* Reads the job's TCP sockets, and notes those that stay here if the job leaves. */
static int survey_sockets(struct network *n)
{
	IN_JOB_NETWORK(n, former);
	int r;

	socket_table_done(&n->table);
	r = former < 0 ? former : socket_table_read(&n->table, IPPROTO_TCP);
	free(n->report.closing);
	n->report.closing = calloc(n->table.count + 1, sizeof(*n->report.closing));
	n->report.closing_count = 0;
	if (r < 0 || !n->report.closing)
		return r < 0 ? r : -ENOMEM;
	for (size_t i = 0; i < n->table.count; i++) {
		const struct socket_row *row = &n->table.rows[i];

		if (!socket_row_is_closing(row))
			continue;
		if (!flow_is_internal(&row->flow) && n->report.closing_count < CLOSING_MAX)
			n->report.closing[n->report.closing_count++] = row->flow;
		else if (row->unacked)
			r = -EAGAIN;
	}
	return r;
}

static int tell_relay(struct network *n, Mosix__CopyState state, struct err *e)
{
	const int r = report_and_wait(n, state);

	return r < 0 ? err_set(e, r, "mosix-relay does not answer on the job's node") : 0;
}

int network_hold(struct network *n, struct err *e)
{
	int r;

	if (!n->spec)
		return 0;
	r = tell_relay(n, MOSIX__COPY_STATE__COPY_HELD, e);
	if (r < 0)
		return r;
	r = survey_sockets(n);
	if (r == -EAGAIN)
		return err_set(e, r,
			       "it has closed a connection to itself whose data is not read yet; "
			       "try again in a moment");
	if (r == 0 && loopback_servers_have_waiting(n->spec, &n->table))
		return err_set(
			e, -EAGAIN,
			"it has not accepted a connection to its server on loopback yet; try "
			"again in a moment, or let it listen on all addresses");
	return r < 0 ? err_sys(e, r, "cannot list the job's connections") : 0;
}

static int take_sockets(struct network *n)
{
	IN_JOB_NETWORK(n, former);

	return former < 0 ? former
			  : live_sockets_take(&n->sockets, n->copy->cgroup, n->spec->address,
					      &n->table);
}

int network_take(struct network *n, struct err *e)
{
	const int r = n->spec ? take_sockets(n) : 0;

	socket_table_done(&n->table);
	if (r == -EAGAIN)
		return err_set(e, r, "a connection to the job is in mid-handshake; try again");
	return r < 0 ? err_sys(e, r, "cannot save what waits at the job's sockets") : 0;
}

int network_pack(const struct network *n, struct packer *p)
{
	_cleanup_free_ uint8_t *data = NULL;
	size_t len;
	int r;

	if (!n->spec)
		return 0;
	r = msg_pack(&n->sockets.state->base, &data, &len);
	if (r == 0)
		pack_blob(p, data, len);
	return r;
}

/* A peer that got data after criu has read the socket would be ahead of the restored job. */
int network_mute(struct network *n, struct err *e)
{
	return tell_relay(n, MOSIX__COPY_STATE__COPY_MUTED, e);
}

void network_leave(struct network *n, uint32_t destination)
{
	if (!n->spec) {
		inner_connections_reset(n->copy->cgroup);
		return;
	}
	n->report.other = destination;
	(void)report_and_wait(n, MOSIX__COPY_STATE__COPY_LEFT);
}

/* ------------------------------------------------------------------ destination */

int network_unpack(struct network *n, struct unpacker *u, struct err *e)
{
	const uint8_t *data;
	size_t len;

	if (!n->spec)
		return 0;
	data = unpack_blob(u, ENGINE_STATE_MAX, &len);
	if (!u->failed)
		n->sockets.state = msg_unpack(&sockets__state__descriptor, data, len);
	return n->sockets.state ? 0
				: err_set(e, -EPROTO, "the source sent invalid state of sockets");
}

int network_arrive(struct network *n, pid_t pid, struct err *e)
{
	if (!n->sockets.state || n->ns >= 0)
		return err_set(e, -EPROTO, "the saved job has another kind of network");
	return set_up_namespace(n, pid, true, e);
}

static int restore_sockets(struct network *n, bool from_checkpoint)
{
	IN_JOB_NETWORK(n, former);
	uint8_t packet[TUN_HEADER + 1];
	int r = former < 0 ? former : network_finish_restore();

	if (r == 0)
		r = live_sockets_restore(&n->sockets, n->copy->cgroup, from_checkpoint);
	/* Discard the old data that the restored connections have sent. */
	while (from_checkpoint && read(n->report.device, packet, sizeof(packet)) > 0)
		;
	return r;
}

int network_restore(struct network *n, bool from_checkpoint, struct err *e)
{
	const int r = n->spec ? restore_sockets(n, from_checkpoint) : 0;

	return r < 0 ? err_sys(e, r, "cannot restore what waited at the job's sockets") : 0;
}

/* ------------------------------------------------------------------ both */

static int resume_sockets(struct network *n)
{
	IN_JOB_NETWORK(n, former);

	return former < 0 ? former : live_sockets_resume(&n->sockets, n->copy->cgroup);
}

void network_run(struct network *n)
{
	int r;

	if (!n->spec)
		return;
	r = resume_sockets(n);
	if (r < 0)
		log_err("Job %s: some of what waited at its sockets is lost: %s",
			jobid_str(n->copy->job).s, strerror(-r));
	report_state(n, RUNNING);
	ev_timer_again(event_loop, &n->settled);
	serving_start(n->serving, n->ns);
}

void network_end(struct network *n)
{
	if (!n->spec || n->report.state != RUNNING)
		return;
	(void)survey_sockets(n);
	n->report.other = 0;
	(void)report_and_wait(n, MOSIX__COPY_STATE__COPY_LEFT);
}

static void on_settled(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct network *n = w->data;

	if (job_copy_is_frozen(n->copy))
		return;
	ev_timer_stop(loop, w);
	live_sockets_shrink_buffers(&n->sockets, n->copy->cgroup);
}

struct network *network_new(const struct job_copy *copy, struct daemon_connection *daemon)
{
	struct network *n = malloc(sizeof(*n));

	if (!n)
		return NULL;
	*n = (struct network){
		.copy = copy, .ns = -1, .report.device = -1, .sockets = LIVE_SOCKETS_NULL};
	ev_timer_init(&n->settled, on_settled, 0.0, SETTLE_SECONDS);
	n->settled.data = n;
	n->relay = relay_connection_new(copy, &n->report);
	n->serving = serving_new(copy, daemon);
	if (n->relay && n->serving)
		return n;
	free(n->relay);
	free(n->serving);
	free(n);
	return NULL;
}
