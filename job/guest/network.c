/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's part in a job's own network: keeps the namespace and its device, and takes relay and
 * sockets through the steps of a move.
 *
 * 	source       hold ── take ── mute ── criu's dump ── leave, or run after an abort
 * 	destination  begin ── arrive ── criu's restore ── restore ── run
 *
 * The guest takes and restores the sockets itself, because the worker may be killed at any time.
 */
#include "job/container/network.h"

#include <errno.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/interface.h"
#include "common/system/proc.h"
#include "job/guest/guest.h"

#define SETTLE_SECONDS 2.0
#define CLOSING_MAX 65536 /* as many as the relay keeps */

#define RUNNING MOSIX__COPY_STATE__COPY_RUNNING
#define ARRIVING MOSIX__COPY_STATE__COPY_ARRIVING

/* Enters the job's network namespace until the end of the block. @former is negative on failure. */
#define IN_JOB_NETWORK(g, former) _cleanup_(netns_leave) int former = netns_enter((g)->network.ns)

int guest_network_sockets(const struct guest *g, int protocol, struct socket_table *ret)
{
	IN_JOB_NETWORK(g, former);

	return former < 0 ? former : socket_table_read(ret, protocol);
}

void guest_network_begin(struct guest *g, uint32_t source)
{
	g->network.spec = g->spec->network;
	g->network.other = source;
	if (g->network.spec)
		guest_attach(g, ARRIVING);
}

static int set_up_namespace(struct guest *g, pid_t pid, bool restoring, struct err *e)
{
	struct guest_network *n = &g->network;
	_cleanup_(netns_leave) int former = -1;
	int r;

	n->ns = proc_open(pid, "ns/net");
	former = n->ns < 0 ? n->ns : netns_enter(n->ns);
	if (former < 0)
		return err_sys(e, former, "cannot enter the job's network namespace");
	n->device = network_set_up(n->spec->address, n->spec->prefix, restoring, e);
	if (n->device < 0)
		return n->device;
	r = restoring ? live_sockets_prepare(&n->sockets) : 0;
	return r < 0 ? err_sys(e, r, "cannot protect the connections inside the job") : 0;
}

int guest_network_start(void *g, pid_t pid, struct err *e)
{
	const int r = set_up_namespace(g, pid, false, e);

	if (r == 0)
		guest_network_run(g);
	return r;
}

/* ------------------------------------------------------------------ source */

/* Reads the job's TCP sockets, and notes those that stay here if the job leaves. */
static int survey_sockets(struct guest *g)
{
	struct guest_network *n = &g->network;
	int r;

	socket_table_done(&n->table);
	r = guest_network_sockets(g, IPPROTO_TCP, &n->table);
	free(n->closing);
	n->closing = calloc(n->table.count + 1, sizeof(*n->closing));
	n->closing_count = 0;
	if (r < 0 || !n->closing)
		return r < 0 ? r : -ENOMEM;
	for (size_t i = 0; i < n->table.count; i++) {
		const struct socket_row *row = &n->table.rows[i];

		if (!socket_row_is_closing(row))
			continue;
		if (!flow_is_internal(&row->flow) && n->closing_count < CLOSING_MAX)
			n->closing[n->closing_count++] = row->flow;
		else if (row->unacked)
			r = -EAGAIN;
	}
	return r;
}

static int tell_relay(struct guest *g, Mosix__CopyState state, struct err *e)
{
	const int r = guest_attach_and_wait(g, state);

	return r < 0 ? err_set(e, r, "mosix-relay does not answer on the job's node") : 0;
}

int guest_network_hold(struct guest *g, struct err *e)
{
	int r;

	if (!g->network.spec)
		return 0;
	r = tell_relay(g, MOSIX__COPY_STATE__COPY_HELD, e);
	if (r < 0)
		return r;
	r = survey_sockets(g);
	return r < 0 ? err_sys(e, r, "cannot list the job's connections") : 0;
}

static int take_sockets(struct guest *g)
{
	struct guest_network *n = &g->network;
	IN_JOB_NETWORK(g, former);

	return former < 0 ? former
			  : live_sockets_take(&n->sockets, g->cgroup, n->spec->address, &n->table);
}

int guest_network_take(struct guest *g, struct err *e)
{
	const int r = g->network.spec ? take_sockets(g) : 0;

	socket_table_done(&g->network.table);
	if (r == -EAGAIN)
		return err_set(e, r, "a connection to the job is in mid-handshake; try again");
	return r < 0 ? err_sys(e, r, "cannot save what waits at the job's sockets") : 0;
}

/* A peer that got data after criu has read the socket would be ahead of the restored job. */
int guest_network_mute(struct guest *g, struct err *e)
{
	return tell_relay(g, MOSIX__COPY_STATE__COPY_MUTED, e);
}

void guest_network_leave(struct guest *g)
{
	if (!g->network.spec)
		return;
	g->network.other = g->move.destination;
	(void)guest_attach_and_wait(g, MOSIX__COPY_STATE__COPY_LEFT);
}

/* ------------------------------------------------------------------ destination */

int guest_network_arrive(struct guest *g, pid_t pid, struct err *e)
{
	if (!g->network.sockets.state || g->network.ns >= 0)
		return err_set(e, -EPROTO, "the saved job has another kind of network");
	return set_up_namespace(g, pid, true, e);
}

static int restore_sockets(struct guest *g)
{
	const bool from_checkpoint = !g->move.id;
	IN_JOB_NETWORK(g, former);
	uint8_t packet[TUN_HEADER + 1];
	int r = former < 0 ? former : network_finish_restore();

	if (r == 0)
		r = live_sockets_restore(&g->network.sockets, g->cgroup, from_checkpoint);
	/* Discard the old data that the restored connections have sent. */
	while (from_checkpoint && read(g->network.device, packet, sizeof(packet)) > 0)
		;
	return r;
}

int guest_network_restore(struct guest *g, struct err *e)
{
	const int r = g->network.spec ? restore_sockets(g) : 0;

	return r < 0 ? err_sys(e, r, "cannot restore what waited at the job's sockets") : 0;
}

/* ------------------------------------------------------------------ both */

static int resume_sockets(struct guest *g)
{
	IN_JOB_NETWORK(g, former);

	return former < 0 ? former : live_sockets_resume(&g->network.sockets, g->cgroup);
}

void guest_network_run(struct guest *g)
{
	struct guest_network *n = &g->network;
	int r;

	if (!n->spec)
		return;
	r = resume_sockets(g);
	if (r < 0)
		log_err("Job %s: some of what waited at its sockets is lost: %s",
			jobid_str(g->job).s, strerror(-r));
	guest_attach(g, RUNNING);
	ev_timer_again(g->loop, &n->settled);
	guest_serving_start(g);
}

void guest_network_end(struct guest *g)
{
	if (!g->network.spec || g->network.state != RUNNING)
		return;
	(void)survey_sockets(g);
	g->network.other = 0;
	(void)guest_attach_and_wait(g, MOSIX__COPY_STATE__COPY_LEFT);
}

static void on_settled(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct guest *g = w->data;

	if (g->frozen)
		return;
	ev_timer_stop(loop, w);
	live_sockets_shrink_buffers(&g->network.sockets, g->cgroup);
}

void guest_network_init(struct guest *g)
{
	g->network.ns = g->network.device = -1;
	g->network.sockets = (struct live_sockets)LIVE_SOCKETS_NULL;
	ev_timer_init(&g->network.settled, on_settled, 0.0, SETTLE_SECONDS);
	g->network.settled.data = g;
	guest_attach_init(g);
}
