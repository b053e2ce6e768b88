/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps home's listeners in step with those of its jobs on other nodes; see forwarded_ports.h. */
#include "daemon/tunnels/forwarded_ports.h"

#include <errno.h>

#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/acceptor.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/jobs.h"
#include "daemon/tunnels/loopback_tcp.h"
#include "daemon/tunnels/tunnel.h"

#define PORTS_MAX 64 /* of a job: the bits of PortCheck.closed */
#define CHECK_SECONDS (TEST_NUMBER("tunnels/check-ms", 500) / 1000.0)
#define WARN_MS 2000 /* the copy of an aborted move home may hold a port for a moment */
/* Opening a port may search all sockets. Later tries take at most these fractions of the daemon's
 * time.
 */
#define ALL_JOBS_SHARE 5
#define ONE_JOB_SHARE 20

struct stand_in {
	enum { PORT_CLOSED, PORT_TAKEN, PORT_REPORTED, PORT_OPEN } state;
	int64_t taken_ms; /* since when it cannot be opened, by clock_ms() */
	bool was_tried;
	struct acceptor acceptor;
};

struct forwarded_ports {
	uint64_t id;
	struct job *job;
	uint64_t home_cgroup; /* the id of the cgroup that the job has left; 0 = not known */
	uint64_t closed;      /* as in PortCheck */
	struct ev_timer check;
	struct time_budget searches;
	size_t count;
	struct tcp_port ports[PORTS_MAX];
	struct stand_in stand_ins[PORTS_MAX];
	UT_hash_handle hh;
};

enum forwarding {
	FORWARDING_OVER,
	FORWARDING_OFF,    /* the ports are free */
	FORWARDING_PAUSED, /* new clients wait in the listeners' queues */
	FORWARDING_ON,
};

static enum forwarding forwarding_of(const struct job *j)
{
	const bool may_move = j->move.phase == HANDOVER_PHASE_PREPARING;
	const struct node *n = nodes_find(j->d, j->copy.node);
	const uint32_t home = j->d->config.self;

	if (job_has_ended(j))
		return FORWARDING_OVER;
	if (job_is_sought(j))
		return FORWARDING_OFF;
	if (j->copy.node == home)
		return may_move ? FORWARDING_OFF : FORWARDING_OVER;
	if (may_move && j->move.destination == home)
		return FORWARDING_OFF;
	/* A new connection would keep the job from moving. */
	return job_is_moving(j) || !n || !node_is_linked(n) ? FORWARDING_PAUSED : FORWARDING_ON;
}

static struct forwarded_ports *find_ports(const struct mosixd *d, uint64_t job)
{
	struct forwarded_ports *f;

	HASH_FIND(hh, d->forwarded_ports, &job, sizeof(job), f);
	return f;
}

static void warn(struct job *j, const struct err *e)
{
	log_warn("Job %s: %s", jobid_str(j->id).s, e->text);
	deputy_send_notice(j, e->text);
}

/* ------------------------------------------------------------------ listeners */

static void on_client(void *job, int fd, struct in_addr from)
{
	tunnel_open(job, fd);
}

static void open_port(struct forwarded_ports *f, struct tcp_port_set *set, size_t i)
{
	static struct time_budget all_jobs;
	int64_t usec;
	struct stand_in *s = &f->stand_ins[i];
	struct err e;
	int fd;

	if (s->state == PORT_OPEN)
		return;
	/* The first try must not wait: another user could take the port once the old copy is gone.
	 */
	if (s->was_tried && (time_budget_wait(&all_jobs) || time_budget_wait(&f->searches)))
		return;
	s->was_tried = true;
	usec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) / 1000;
	fd = loopback_tcp_listen(set, i, f->job->spec->uid);
	usec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) / 1000 - usec;
	time_budget_spend(&all_jobs, usec, ALL_JOBS_SHARE);
	time_budget_spend(&f->searches, usec, ONE_JOB_SHARE);
	if (fd >= 0) {
		acceptor_start(&s->acceptor, f->job->d->loop, fd, on_client, f->job);
		s->state = PORT_OPEN;
		return;
	}
	if (s->state == PORT_CLOSED) {
		s->state = PORT_TAKEN;
		s->taken_ms = clock_ms();
	} else if (s->state == PORT_TAKEN && clock_ms() - s->taken_ms >= WARN_MS) {
		s->state = PORT_REPORTED;
		err_set(&e, fd,
			"cannot forward TCP port %u from home to the job: %s; home keeps trying",
			ntohs(f->ports[i].number), strerror(-fd));
		warn(f->job, &e);
	}
}

static void close_port(struct forwarded_ports *f, size_t i)
{
	struct stand_in *s = &f->stand_ins[i];

	if (s->state == PORT_OPEN) {
		loopback_tcp_reset_waiting(s->acceptor.io.fd);
		acceptor_close(&s->acceptor, f->job->d->loop);
	}
	s->state = PORT_CLOSED;
}

void forwarded_ports_drop(struct job *j)
{
	struct forwarded_ports *f = find_ports(j->d, j->id);

	if (!f)
		return;
	for (size_t i = 0; i < f->count; i++)
		close_port(f, i);
	ev_timer_stop(j->d->loop, &f->check);
	HASH_DEL(j->d->forwarded_ports, f);
	free(f);
}

void forwarded_ports_update(struct job *j)
{
	struct forwarded_ports *f = find_ports(j->d, j->id);
	struct tcp_port_set set;
	enum forwarding state;

	if (!f)
		return;
	state = forwarding_of(j);
	if (state == FORWARDING_OVER) {
		forwarded_ports_drop(j);
		return;
	}
	set = (struct tcp_port_set){
		.ports = f->ports, .count = f->count, .leaving = f->home_cgroup};
	for (size_t i = 0; i < f->count; i++) {
		/* If a move home fails, the port must not stay free because of other jobs. */
		if (state == FORWARDING_OFF)
			f->stand_ins[i].was_tried = false;
		if (state == FORWARDING_OFF || (f->closed >> i & 1))
			close_port(f, i);
		else
			open_port(f, &set, i);
		if (f->stand_ins[i].state == PORT_OPEN)
			acceptor_enable(&f->stand_ins[i].acceptor, j->d->loop,
					state == FORWARDING_ON);
	}
}

void forwarded_ports_on_link_change(struct node *n)
{
	struct forwarded_ports *f, *next;

	HASH_ITER (hh, n->d->forwarded_ports, f, next)
		if (f->job->copy.node == n->number)
			forwarded_ports_update(f->job);
}

bool forwarded_ports_can_follow(const struct job *j, uint32_t node)
{
	const struct node *n = nodes_find(j->d, node);

	return n && !n->self && (j->copy.node == j->d->config.self || find_ports(j->d, j->id));
}

bool forwarded_ports_has(const struct job *j, uint32_t number)
{
	const struct forwarded_ports *f = find_ports(j->d, j->id);

	for (size_t i = 0; f && i < f->count; i++)
		if (f->stand_ins[i].state == PORT_OPEN && ntohs(f->ports[i].number) == number)
			return true;
	return false;
}

/* ------------------------------------------------------------------ checks */

static ProtobufCBinaryData pack_ports(struct forwarded_ports *f)
{
	return (ProtobufCBinaryData){f->count * sizeof(*f->ports), (uint8_t *)f->ports};
}

/* Returns the number of ports, or 0 if they are invalid. */
static size_t unpack_ports(const ProtobufCBinaryData *packed, struct tcp_port ports[PORTS_MAX])
{
	const size_t count = packed->len / sizeof(*ports);

	if (!count || count > PORTS_MAX || packed->len % sizeof(*ports))
		return 0;
	memcpy(ports, packed->data, packed->len);
	for (size_t i = 0; i < count; i++)
		if (!tcp_port_is_valid(&ports[i]))
			return 0;
	return count;
}

static void on_check(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	Mosix__PortCheck m = MOSIX__PORT_CHECK__INIT;
	struct forwarded_ports *f = w->data;
	struct job *j = f->job;

	m.has_job = m.has_gen = m.has_ports = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	m.ports = pack_ports(f);
	if (forwarding_of(j) == FORWARDING_ON)
		(void)node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_PORT_CHECK_REQUEST,
				&m.base);
	else
		forwarded_ports_update(j);
}

int forwarded_ports_on_request(struct mosixd *d, uint32_t from, Mosix__PortCheck *m)
{
	const struct copy *c = copies_find(d, m->job, m->gen);
	const uint64_t cgroup = c ? copy_cgroup_id(c) : 0;
	struct tcp_port ports[PORTS_MAX];
	const size_t count = unpack_ports(&m->ports, ports);

	if (jobid_home(m->job) != from || !count)
		return -EPROTO;
	m->has_ports = false;
	m->has_closed = true;
	m->closed = 0;
	for (size_t i = 0; i < count; i++)
		if (!loopback_tcp_is_served(&ports[i], cgroup))
			m->closed |= UINT64_C(1) << i;
	(void)node_send(d, from, MOSIX__MSG_TYPE__MSG_PORT_CHECK_RESULT, &m->base);
	return 0;
}

int forwarded_ports_on_result(struct mosixd *d, uint32_t from, const Mosix__PortCheck *m)
{
	struct forwarded_ports *f = find_ports(d, m->job);

	if (jobid_home(m->job) != d->config.self)
		return -EPROTO;
	if (!f || f->job->copy.node != from || f->job->copy.gen != m->gen)
		return 0;
	f->closed = m->closed;
	forwarded_ports_update(f->job);
	return 0;
}

/* ------------------------------------------------------------------ the list */

static void add_ports(struct job *j, const struct tcp_port *ports, size_t count, uint64_t cgroup)
{
	struct forwarded_ports *f = malloc(sizeof(*f));

	if (!f) {
		log_err("Job %s: cannot forward its ports: out of memory", jobid_str(j->id).s);
		return;
	}
	*f = (struct forwarded_ports){.id = j->id, .job = j, .home_cgroup = cgroup, .count = count};
	memcpy(f->ports, ports, count * sizeof(*ports));
	timer_start(j->d->loop, &f->check, on_check, f, 0.0, CHECK_SECONDS);
	HASH_ADD(hh, j->d->forwarded_ports, id, sizeof(f->id), f);
}

void forwarded_ports_collect(struct job *j)
{
	const struct copy *c = copies_find(j->d, j->id, j->copy.gen);
	const uint64_t cgroup = c ? copy_cgroup_id(c) : 0;
	struct tcp_port ports[PORTS_MAX + 1];
	int count = loopback_tcp_list(cgroup, ports, PORTS_MAX + 1);
	struct err e;

	forwarded_ports_drop(j);
	if (count < 0) {
		err_sys(&e, count, "cannot find the job's TCP ports, so home forwards none");
		warn(j, &e);
	} else if (count > PORTS_MAX) {
		count = PORTS_MAX;
		err_set(&e, 0, "home forwards only %d of the job's TCP ports; use mosix-run -p",
			count);
		warn(j, &e);
	}
	if (count > 0)
		add_ports(j, ports, (size_t)count, cgroup);
}

void forwarded_ports_save(const struct job *j, Mosix__JobRecord *record)
{
	struct forwarded_ports *f = find_ports(j->d, j->id);

	if (!f)
		return;
	record->has_forwarded_ports = true;
	record->forwarded_ports = pack_ports(f);
}

void forwarded_ports_load(struct job *j, const Mosix__JobRecord *record)
{
	struct tcp_port ports[PORTS_MAX];
	const size_t count = unpack_ports(&record->forwarded_ports, ports);

	if (count)
		add_ports(j, ports, count, 0);
}
