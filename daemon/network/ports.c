/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reserves the ports that jobs publish. The daemon binds a socket to each and never listens on it.
 * So the kernel tells whether another program uses the port, and keeps other programs off it while
 * the gateway's rules take its packets.
 */
#include <errno.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/flow.h"
#include "common/net/interface.h"
#include "common/net/message.h"
#include "common/net/published_port.h"
#include "common/system/launch.h"
#include "daemon/home/jobs.h"
#include "daemon/network/network_priv.h"

#define PORTS_MAX 8192 /* of a node */
#define PORTS_PER_USER 2048

struct port_key {
	struct in6_addr host;
	uint16_t family, port, udp, unused;
};

struct reservation {
	struct port_key key;
	int fd;
	uint32_t uid;
	uint64_t service;          /* the replicas that share the port; 0: one job has it */
	uint64_t job;              /* the first to publish it */
	Mosix__GatewayPort *entry; /* while ports_list() runs */
	UT_hash_handle hh;
};

static struct port_key key_of(const Mosix__PublishedPort *p)
{
	return (struct port_key){published_port_host(p), (uint16_t)published_port_family(p),
				 (uint16_t)p->host_port, !!p->udp, 0};
}

static struct reservation *find_reservation(const struct network *n, const Mosix__PublishedPort *p)
{
	const struct port_key key = key_of(p);
	struct reservation *r;

	HASH_FIND(hh, n->ports, &key, sizeof(key), r);
	return r;
}

/* True if @wide takes the packets for the address of @narrow. */
static bool covers(const struct port_key *wide, const struct port_key *narrow)
{
	return wide->family == AF_UNSPEC ||
	       (wide->family == narrow->family &&
		(address_is_any(&wide->host) || IN6_ARE_ADDR_EQUAL(&wide->host, &narrow->host)));
}

/* bind() cannot tell: Linux remembers that the port's first socket had SO_REUSEADDR then. */
static const struct reservation *find_overlap(const struct network *n,
					      const Mosix__PublishedPort *p)
{
	const struct port_key key = key_of(p);

	for (const struct reservation *r = n->ports; r; r = r->hh.next)
		if (r->key.port == key.port && r->key.udp == key.udp &&
		    (covers(&r->key, &key) || covers(&key, &r->key)))
			return r;
	return NULL;
}

static void release_port(struct network *n, struct reservation *r)
{
	HASH_DEL(n->ports, r);
	launch_await_closes();
	fd_close(r->fd);
	free(r);
}

static int set_flag(int fd, int level, int name, int on)
{
	return setsockopt(fd, level, name, &on, sizeof(on));
}

/* Returns the bound socket or a negative errno. Chooses p->host_port if that is 0. */
static int bind_port(Mosix__PublishedPort *p)
{
	const struct in6_addr host = published_port_host(p);
	const int type = (p->udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC;
	union socket_address at = socket_address_make(&host, htons((uint16_t)p->host_port));
	_cleanup_fd_ int fd = socket(at.sa.sa_family, type, 0);
	socklen_t len = sizeof(at);

	if (fd < 0 && errno == EAFNOSUPPORT && published_port_family(p) == AF_UNSPEC) {
		at.sa.sa_family = AF_INET;
		fd = socket(AF_INET, type, 0);
	}
	if (fd < 0)
		return -errno;
	if (at.sa.sa_family == AF_INET6)
		(void)set_flag(fd, IPPROTO_IPV6, IPV6_V6ONLY, published_port_family(p) == AF_INET6);
	/* Ignore connections in TIME_WAIT, as a server does, but let nobody else bind later. */
	if (set_flag(fd, SOL_SOCKET, SO_REUSEADDR, !p->udp) < 0 || bind(fd, &at.sa, len) < 0 ||
	    set_flag(fd, SOL_SOCKET, SO_REUSEADDR, 0) < 0 || getsockname(fd, &at.sa, &len) < 0)
		return -errno;
	p->has_host_port = true;
	p->host_port = ntohs(at.in.sin_port);
	return steal_fd(&fd);
}

static int add_reservation(struct job *j, Mosix__PublishedPort *p)
{
	_cleanup_fd_ int fd = bind_port(p);
	struct reservation *r = fd < 0 ? NULL : calloc(1, sizeof(*r));

	if (!r)
		return fd < 0 ? fd : -ENOMEM;
	r->key = key_of(p);
	r->fd = steal_fd(&fd);
	r->uid = j->spec->uid;
	r->service = j->spec->network->service;
	r->job = j->id;
	HASH_ADD(hh, j->d->network->ports, key, sizeof(r->key), r);
	return 0;
}

/* ------------------------------------------------------------------ a new job */

static bool is_shared_with(const struct reservation *r, const struct job *j)
{
	return r->service && r->service == j->spec->network->service && r->uid == j->spec->uid;
}

static bool is_abandoned(const struct reservation *r, struct mosixd *d)
{
	if (!r->service)
		return !jobs_find(d, r->job) || !job_has_network(jobs_find(d, r->job));
	for (const struct job *j = jobs_first(d); j; j = j->hh.next)
		if (job_has_network(j) && is_shared_with(r, j))
			return false;
	return true;
}

/* A script may start the next job before the gateway has removed the ports of the last. */
void ports_release_abandoned(struct mosixd *d)
{
	struct reservation *r, *next;

	HASH_ITER (hh, d->network->ports, r, next)
		if (is_abandoned(r, d))
			release_port(d->network, r);
}

static int check_limits(const struct job *j, struct err *e)
{
	const struct network *n = j->d->network;
	size_t own = j->spec->network->n_ports;

	for (const struct reservation *r = n->ports; r; r = r->hh.next)
		own += r->uid == j->spec->uid;
	if (HASH_COUNT(n->ports) + j->spec->network->n_ports <= PORTS_MAX &&
	    (!j->spec->uid || own <= PORTS_PER_USER))
		return 0;
	return err_set(
		e, -EAGAIN,
		"Too many ports are published: the limits are %d for a user and %d for a node",
		PORTS_PER_USER, PORTS_MAX);
}

static int reserve_port(struct job *j, Mosix__PublishedPort *p, struct err *e)
{
	const struct reservation *taken = find_overlap(j->d->network, p);
	const int first_free = net_setting_read("ipv4/ip_unprivileged_port_start");
	const struct port_text text = published_port_text(p);
	int r;

	if (j->spec->uid && p->host_port &&
	    (int)p->host_port < (first_free < 0 ? 1024 : first_free))
		return err_set(e, -EACCES,
			       "Cannot publish %s: only root may use ports below %d of this node; "
			       "choose a higher one",
			       text.s, first_free);
	if (j->spec->network->service && !p->host_port)
		return err_set(e, -EINVAL, "Replicas need a port of this node, as in -p 8080:%u",
			       p->port);
	if (taken && taken == find_reservation(j->d->network, p) && is_shared_with(taken, j) &&
	    taken->job != j->id)
		return 0;
	if (taken && !taken->service)
		return err_set(e, -EADDRINUSE, "Cannot publish %s: job %s publishes that port",
			       text.s, jobid_str(taken->job).s);
	r = taken ? -EADDRINUSE : add_reservation(j, p);
	if (r == -EADDRINUSE)
		return err_set(e, r, "Cannot publish %s: the port is in use; choose another",
			       text.s);
	if (r == -EADDRNOTAVAIL)
		return err_set(e, r, "Cannot publish %s: that is no address of this node", text.s);
	return r < 0 ? err_sys(e, r, "Cannot publish %s", text.s) : 0;
}

int ports_reserve(struct job *j, struct err *e)
{
	const Mosix__JobNetwork *n = j->spec->network;
	int r;

	if (!n->n_ports)
		return 0;
	ports_release_abandoned(j->d);
	r = check_limits(j, e);
	for (size_t i = 0; r == 0 && i < n->n_ports; i++)
		r = reserve_port(j, n->ports[i], e);
	return r;
}

/* ------------------------------------------------------------------ the list */

static int add_entry(Mosix__GatewayConfig *to, struct reservation *r, Mosix__PublishedPort *p)
{
	Mosix__GatewayPort entry = MOSIX__GATEWAY_PORT__INIT;

	entry.port = p;
	entry.has_replicas = entry.replicas = r->service != 0;
	r->entry = MSG_APPEND(to, ports, &entry);
	return r->entry ? 0 : -ENOMEM;
}

/* After a restart of the daemon the port must be reserved anew; another program may have it now. */
static int list_port(struct job *j, Mosix__PublishedPort *p, Mosix__GatewayConfig *to)
{
	Mosix__GatewayTarget target = MOSIX__GATEWAY_TARGET__INIT;
	struct reservation *r = find_reservation(j->d->network, p);
	const int error = r ? 0 : add_reservation(j, p);

	if (error < 0) {
		log_warn("Job %s: cannot publish %s now: %s", jobid_str(j->id).s,
			 published_port_text(p).s, strerror(-error));
		return 0;
	}
	r = find_reservation(j->d->network, p);
	target.has_address = target.has_weight = true;
	target.address = j->spec->network->address;
	target.weight = j->network.weight;
	if (!r || (!r->entry && add_entry(to, r, p) < 0))
		return -ENOMEM;
	return MSG_APPEND(r->entry, targets, &target) ? 0 : -ENOMEM;
}

/* A single job needs no weight. If no replica is ready, connections wait for any of them. */
static void ensure_weight(Mosix__GatewayPort *entry)
{
	for (size_t i = 0; i < entry->n_targets; i++)
		if (entry->targets[i]->weight)
			return;
	for (size_t i = 0; i < entry->n_targets; i++)
		entry->targets[i]->weight = 1;
}

int ports_list(struct mosixd *d, Mosix__GatewayConfig *ret)
{
	struct reservation *r, *next;
	int error = 0;

	for (struct job *j = jobs_first(d); j; j = j->hh.next)
		for (size_t i = 0; !error && job_has_network(j) && i < j->spec->network->n_ports;
		     i++)
			error = list_port(j, j->spec->network->ports[i], ret);
	HASH_ITER (hh, d->network->ports, r, next) {
		if (r->entry)
			ensure_weight(steal_ptr(r->entry));
		else if (!error)
			release_port(d->network, r);
	}
	return error;
}

void ports_free(struct mosixd *d)
{
	while (d->network->ports)
		release_port(d->network, d->network->ports);
}
