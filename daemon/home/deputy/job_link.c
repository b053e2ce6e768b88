/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sets up the path of the job link between deputy and guest: a socket pair if the job runs at home,
 * otherwise frames that the two daemons relay. Home announces each new path to both ends, which
 * then resynchronise over it. Also relays the guest's frames to the deputy; input_relay.c relays
 * the other direction.
 */
#include "daemon/home/deputy/job_link.h"

#include <errno.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/clients.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/deputy/input_relay.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/family_save.h"
#include "job/link/link.h"

static void fill_link_up(Mosix__LinkUp *m, const struct job *j, bool direct)
{
	mosix__link_up__init(m);
	m->has_job = m->has_gen = m->has_direct = true;
	m->job = j->id;
	m->gen = j->copy.gen;
	m->direct = direct;
}

static void join_here(struct job *j)
{
	struct copy *c = copies_find(j->d, j->id, j->copy.gen);
	_cleanup_fd_ int a = -1;
	_cleanup_fd_ int b = -1;
	Mosix__LinkUp m;
	int pair[2];

	if (!c || !c->conn || family_save_is_held(j))
		return;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0) {
		log_err("Job %s: cannot create a socket pair for its link to mosix-run (out of "
			"file descriptors?)",
			jobid_str(j->id).s);
		return;
	}
	a = pair[0];
	b = pair[1];
	fill_link_up(&m, j, true);
	if (conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_LINK_UP, &m.base, a) == 0 &&
	    conn_send(c->conn, MOSIX__MSG_TYPE__MSG_LINK_UP, &m.base, b) == 0)
		j->job_link_up = true;
}

static void join_remote(struct job *j)
{
	Mosix__LinkUp m;

	fill_link_up(&m, j, false);
	/* Tell the deputy first. Its reply still reaches the node after our LinkUp. */
	if (conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_LINK_UP, &m.base, -1) == 0 &&
	    node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_LINK_UP, &m.base) == 0)
		j->job_link_up = true;
}

void job_link_update(struct job *j)
{
	if (job_is_parked(j)) {
		deputy_send_parked(j, NULL);
		return;
	}
	if (j->job_link_up || !j->client || j->spec->detach || !job_is_under_way(j) ||
	    !node_is_reachable(nodes_find(j->d, j->copy.node)))
		return;
	if (j->copy.node == j->d->config.self)
		join_here(j);
	else
		join_remote(j);
}

void job_link_down(struct job *j)
{
	Mosix__GuestRef m = MOSIX__GUEST_REF__INIT;

	if (!j->job_link_up)
		return;
	j->job_link_up = false;
	input_relay_reset(j);
	m.has_job = m.has_gen = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	if (j->client)
		conn_send(j->client->conn, MOSIX__MSG_TYPE__MSG_LINK_DOWN, &m.base, -1);
	/* On a direct path the guest sees end of file by itself. */
	if (j->copy.node != j->d->config.self)
		(void)node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_LINK_DOWN, &m.base);
}

int jobs_on_link_down(struct mosixd *d, uint32_t from, Mosix__GuestRef *m)
{
	struct job *j = jobs_find(d, m->job);

	if (!j || j->copy.node != from || j->copy.gen != m->gen)
		return 0;
	job_link_down(j);
	job_link_update(j);
	return 0;
}

int jobs_on_link(struct mosixd *d, uint32_t from, const struct raw_message *m)
{
	struct link_frame frame;
	struct job *j;
	uint64_t job;
	uint32_t gen;

	if (link_frame_unpack(m->body, m->len, &job, &gen, &frame) < 0)
		return -EPROTO;
	j = jobs_find(d, job);
	/* The source of a move may send frames before it learns that its path is gone. */
	if (!j || !j->job_link_up || j->copy.node != from || j->copy.gen != gen || !j->client)
		return 0;
	conn_send_raw(j->client->conn, MOSIX__MSG_TYPE__MSG_LINK, m->body, m->len);
	return 0;
}
