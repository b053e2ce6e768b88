/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes the rules that choose the source ports of jobs' connections. A job can bind any port in
 * its own network, and NAT would keep it. But a port of home proves something: NFS and rsh take one
 * below 1024 for root's, and a flow from a server's port would draw that server's clients to the
 * job. So these ports are closed to a job, unless it publishes them, and NAT picks an open one.
 */
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/flow.h"
#include "common/net/interface.h"
#include "common/net/published_port.h"
#include "common/number.h"
#include "common/system/sock_diag.h"
#include "relay/gateway/gateway.h"

#define PORTS 65536u
#define SET_MAX 1000 /* Linux fills a set of ports in quadratic time */
#define TCP_OR_UDP "meta l4proto { tcp, udp } "

struct port_range {
	unsigned int first, count;
};

static int close_port(void *closed, const struct sock_diag_report *report)
{
	const struct inet_diag_msg *m = report->head;

	((bool *)closed)[ntohs(m->id.idiag_sport)] = true;
	return 0;
}

/* Takes quadratic time. A line begins with "0: 0100007F:0035 00000000:0000 0A". */
static void close_listed_ports(bool closed[PORTS], uint8_t family, bool tcp, unsigned int state)
{
	static const char *const tables[2][2] = {{"/proc/net/udp", "/proc/net/udp6"},
						 {"/proc/net/tcp", "/proc/net/tcp6"}};
	_cleanup_file_ FILE *table = fopen(tables[tcp][family == AF_INET6], "re");
	char line[256];

	while (table && fgets(line, sizeof(line), table)) {
		const char *local = strstr(line, ": "),
			   *remote = local ? strchr(local + 2, ' ') : NULL;

		if (remote && number_after(remote + 1, " ", 16) == state)
			closed[number_after(local + 2, ":", 16) % PORTS] = true;
	}
}

/* Closes the ports of servers. Linux gives a UDP socket without a peer the state TCP_CLOSE. */
static void close_server_ports(bool closed[PORTS], uint8_t family, bool tcp)
{
	const unsigned int state = tcp ? TCP_LISTEN : TCP_CLOSE;
	const struct inet_diag_req_v2 q = {.sdiag_family = family,
					   .sdiag_protocol = tcp ? IPPROTO_TCP : IPPROTO_UDP,
					   .idiag_states = 1u << state};
	const struct sock_diag_reader reader = {sizeof(struct inet_diag_msg), close_port, closed};
	_cleanup_fd_ int diag = sock_diag_open(0);

	/* The kernel may lack the module tcp_diag or udp_diag. */
	if (diag < 0 || FAIL_POINT("gateway/sock-diag") < 0 ||
	    sock_diag_list(diag, &q, sizeof(q), &reader) < 0)
		close_listed_ports(closed, family, tcp, state);
}

static unsigned int first_unprivileged_port(void)
{
	const int setting = net_setting_read("ipv4/ip_unprivileged_port_start");

	return (unsigned int)MAX(setting, IPPORT_RESERVED);
}

static void find_closed_ports(bool closed[PORTS], const Mosix__GatewayConfig *m,
			      unsigned int unprivileged)
{
	for (unsigned int port = 0; port < PORTS; port++)
		closed[port] = port < unprivileged;
	for (size_t i = 0; i < m->n_ports; i++)
		closed[m->ports[i]->port->host_port % PORTS] = true;
	close_server_ports(closed, AF_INET, true);
	close_server_ports(closed, AF_INET6, true);
	close_server_ports(closed, AF_INET, false);
	close_server_ports(closed, AF_INET6, false);
}

/* Defines $open_ports as the longest range without a closed port. */
static void write_open_ports(FILE *f, const bool closed[PORTS])
{
	struct port_range open = {PORTS - 1, 0};
	unsigned int count = 0;

	for (unsigned int port = 0; port < PORTS; port++) {
		count = closed[port] ? 0 : count + 1;
		if (count > open.count)
			open = (struct port_range){port + 1 - count, count};
	}
	fprintf(f, "define open_ports = %u", open.first);
	if (open.count > 1)
		fprintf(f, "-%u", open.first + open.count - 1);
	fputc('\n', f);
}

/* Writes rules that apply @action to closed ports. rules.c says why they have no set of ranges. */
static void write_closed_ports(FILE *f, const bool closed[PORTS], const char *action)
{
	unsigned int port = 0, count = 0;

	while (port < PORTS && closed[port])
		port++;
	fprintf(f, TCP_OR_UDP "th sport <= %u %s\n", port - 1, action);
	for (; port < PORTS; port++) {
		if (!closed[port])
			continue;
		fprintf(f, "%s %u,", count ? "" : TCP_OR_UDP "th sport {", port);
		count = (count + 1) % SET_MAX;
		if (!count)
			fprintf(f, " } %s\n", action);
	}
	if (count)
		fprintf(f, " } %s\n", action);
}

/* True if other machines reach the port over @family. */
static bool is_public(const Mosix__PublishedPort *p, int family)
{
	const struct in6_addr host = published_port_host(p);
	const int wanted = published_port_family(p);

	return (wanted == AF_UNSPEC || wanted == family) && !address_is_loopback(&host);
}

/* Writes a rule that leaves the chain if a job sends from a port of home that it publishes. */
static void write_own_ports(FILE *f, const Mosix__GatewayConfig *m, int family)
{
	size_t count = 0;

	for (size_t i = 0; i < m->n_ports; i++) {
		const Mosix__GatewayPort *p = m->ports[i];

		for (size_t t = 0; is_public(p->port, family) && t < p->n_targets; t++) {
			if (!count++)
				fprintf(f, "ct original %s saddr . meta l4proto . th sport {",
					family == AF_INET ? "ip" : "ip6");
			fprintf(f, " %s . %s . %u,",
				job_address_text(p->targets[t]->address, family).s,
				p->port->udp ? "udp" : "tcp", p->port->host_port);
		}
	}
	if (count)
		fputs(" } return\n", f);
}

static void write_port_chain(FILE *f, const Mosix__GatewayConfig *m, const bool closed[PORTS],
			     const char *name, const char *if_closed)
{
	fprintf(f, "chain %s {\n", name);
	write_own_ports(f, m, AF_INET);
	write_own_ports(f, m, AF_INET6);
	write_closed_ports(f, closed, if_closed);
	fputs("}\n", f);
}

void source_ports_write(FILE *f, const Mosix__GatewayConfig *m)
{
	const unsigned int unprivileged = first_unprivileged_port();
	bool closed[PORTS];

	find_closed_ports(closed, m, unprivileged);
	write_open_ports(f, closed);
	write_port_chain(f, m, closed, SOURCE_PORT_CHAIN, "masquerade to :$open_ports");
	/*
	 * Home itself sees the job's own address, which an export for a whole network may cover.
	 * Without "random", NAT would reuse home's address from the port's other flows.
	 */
	fprintf(f,
		"chain to_home { type nat hook input priority 100;\n" FROM_JOBS TCP_OR_UDP
		"th sport < %u snat to :$open_ports random\n}\n",
		unprivileged);
	/* If another flow has the job's port, NAT picks any other. Drop a first packet then. */
	write_port_chain(f, m, closed, "check_source_port", "drop");
	fputs("chain translated { type filter hook postrouting priority srcnat + 1;\n" FROM_JOBS
	      "ct status & confirmed == 0 jump check_source_port\n}\n",
	      f);
	/* Not every kernel can change the ports of DCCP, SCTP and UDP-Lite. */
	fprintf(f,
		"chain other_protocols { type filter hook prerouting priority filter;\n" FROM_JOBS
		"meta l4proto { 33, 132, 136 } th sport < %u drop\n}\n",
		unprivileged);
}
