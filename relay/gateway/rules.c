/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes the nftables rules of the gateway: published ports, masquerading for connections that jobs
 * open, and the filters that keep jobs and other machines apart.
 *
 * While a transaction replaces the rules, Linux can show a packet an empty map, or an empty set of
 * ranges. So no rule has such a set, and a plain rule follows each map. Sets of single values work.
 */
#include <errno.h>
#include <nftables/libnftables.h>
#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/net/flow.h"
#include "common/net/published_port.h"
#include "relay/gateway/gateway.h"

#define CONDITION_MAX 128

int rules_run(const char *commands, struct err *e)
{
	struct nft_ctx *nft = nft_ctx_new(NFT_CTX_DEFAULT);
	int r = 0;

	if (!nft)
		return err_sys(e, -ENOMEM, "cannot use nftables");
	nft_ctx_buffer_error(nft);
	if (nft_run_cmd_from_buffer(nft, commands) != 0) {
		const char *text = nft_ctx_get_error_buffer(nft);

		r = err_set(e, -EIO, "nftables refuses the rules (does the kernel have NAT?): %.*s",
			    (int)strcspn(text, "\n"), text);
	}
	nft_ctx_free(nft);
	return r;
}

/* Writes an expression that picks one of the targets, by chance and weight. */
static void write_choice(FILE *f, const Mosix__GatewayPort *p, int family)
{
	uint32_t total = 0, first = 0;

	for (size_t i = 0; i < p->n_targets; i++)
		total += p->targets[i]->weight;
	fprintf(f, "numgen random mod %u map {", total);
	for (size_t i = 0; i < p->n_targets; i++) {
		const Mosix__GatewayTarget *t = p->targets[i];

		if (t->weight)
			fprintf(f, " %u-%u : %s . %u,", first, first + t->weight - 1,
				job_address_text(t->address, family).s, p->port->port);
		first += t->weight;
	}
	fputs(" }\n", f);
}

/* Writes the rules that send the port's packets to its jobs. Each rule begins with @condition. */
static void write_targets(FILE *f, const char *condition, const Mosix__GatewayPort *p, int family)
{
	const Mosix__GatewayTarget *heaviest = p->targets[0];
	char rule[CONDITION_MAX + 32];

	snprintf(rule, sizeof(rule), "%s %s dport %u dnat %s to ", condition,
		 p->port->udp ? "udp" : "tcp", p->port->host_port,
		 family == AF_INET ? "ip" : "ip6");
	if (p->n_targets > 1) {
		fputs(rule, f);
		write_choice(f, p, family);
	}
	for (size_t i = 1; i < p->n_targets; i++)
		if (p->targets[i]->weight > heaviest->weight)
			heaviest = p->targets[i];
	fprintf(f, family == AF_INET ? "%s%s:%u\n" : "%s[%s]:%u\n", rule,
		job_address_text(heaviest->address, family).s, p->port->port);
}

static void write_port(FILE *f, const Mosix__GatewayPort *p, int family)
{
	const struct in6_addr host = published_port_host(p->port);
	const int wanted = published_port_family(p->port);
	const char *ip = family == AF_INET ? "ip" : "ip6";
	char condition[CONDITION_MAX];

	if (wanted != AF_UNSPEC && wanted != family)
		return;
	/*
	 * The relay drops the refusals of replicas. A client of "localhost" needs one at ::1 to try
	 * IPv4, which may be all that the replicas have.
	 */
	if (family == AF_INET6 && p->replicas && address_is_any(&host))
		snprintf(condition, sizeof(condition), "ip6 daddr != ::1");
	else if (address_is_any(&host))
		snprintf(condition, sizeof(condition), "meta nfproto %s",
			 family == AF_INET ? "ipv4" : "ipv6");
	else
		snprintf(condition, sizeof(condition), "%s daddr %s", ip,
			 published_port_host_text(p->port).s);
	write_targets(f, condition, p, family);
}

/* A job cannot answer to a loopback address, and would answer another job directly. */
static void write_as_gateway(FILE *f, struct pool pool, int family)
{
	const struct address_text gateway = job_address_text(pool_gateway(pool), family);
	const bool ipv4 = family == AF_INET;
	const char *ip = ipv4 ? "ip" : "ip6";

	fprintf(f, TO_JOBS "ct status dnat %s saddr %s snat %s to %s\n", ip,
		ipv4 ? "127.0.0.0/8" : "::1", ip, gateway.s);
	fprintf(f, TO_JOBS "ct status dnat %s saddr %s/%u snat %s to %s\n", ip,
		job_address_text(pool.base, family).s,
		pool.prefix + (ipv4 ? 0 : JOB_ADDRESS_PREFIX6), ip, gateway.s);
}

static void write_translation(FILE *f, struct pool pool)
{
	const struct address_text gateway = job_address_text(pool_gateway(pool), AF_INET);

	/* A packet from another machine must not reach a port that is published on loopback. */
	fprintf(f,
		"chain prerouting { type nat hook prerouting priority dstnat;\n" FROM_JOBS
		"ip daddr %s meta l4proto { tcp, udp } th dport 53 dnat ip to %s:%d\n"
		"ip daddr 127.0.0.0/8 return\n"
		"fib daddr type local jump published\n}\n",
		gateway.s, gateway.s, GATEWAY_DNS_PORT);
	fprintf(f,
		"chain output { type nat hook output priority -100;\n%s"
		"fib daddr type local jump published\n}\n",
		device_has_ipv6() ? "" : "ip6 daddr ::1 return\n");
	fputs("chain postrouting { type nat hook postrouting priority srcnat;\n" FROM_JOBS
	      "jump " SOURCE_PORT_CHAIN "\n",
	      f);
	write_as_gateway(f, pool, AF_INET);
	write_as_gateway(f, pool, AF_INET6);
	fputs(FROM_JOBS "oifname != \"" GATEWAY_DEVICE "\" masquerade\n}\n", f);
}

/* True if some job has named the port, and programs of home reach it at 127.0.0.1. */
static bool is_home_port(const Mosix__GatewayConfig *m, const Mosix__PublishedPort *p)
{
	const struct in6_addr host = published_port_host(p);

	if (p->udp || published_port_family(p) == AF_INET6 ||
	    (!address_is_any(&host) && host.s6_addr32[3] != htonl(INADDR_LOOPBACK)))
		return false;
	for (size_t i = 0; i < m->n_home_ports; i++)
		if (m->home_ports[i]->port == p->host_port)
			return true;
	return false;
}

/* Servers on loopback may admit only clients at 127.0.0.1. */
static void write_home_ports(FILE *f, const Mosix__GatewayConfig *m, struct pool pool)
{
	if (!m->n_home_ports)
		return;
	fputs("chain to_loopback {\n", f);
	for (size_t i = 0; i < m->n_ports; i++)
		if (is_home_port(m, m->ports[i]->port))
			write_targets(f, "", m->ports[i], AF_INET);
	fputs("dnat ip to 127.0.0.1\n}\n", f);
	fprintf(f,
		"chain home_ports { type nat hook prerouting priority dstnat - 1;\n" FROM_JOBS
		"ip daddr %s ip saddr . tcp dport {",
		job_address_text(pool_gateway(pool), AF_INET).s);
	for (size_t i = 0; i < m->n_home_ports; i++)
		fprintf(f, " %s . %u,", job_address_text(m->home_ports[i]->address, AF_INET).s,
			m->home_ports[i]->port);
	fputs(" } jump to_loopback\n}\n"
	      "chain from_loopback { type nat hook input priority 99;\n" FROM_JOBS
	      "ip daddr 127.0.0.1 meta l4proto tcp snat ip to 127.0.0.1:$open_ports random\n}\n",
	      f);
}

/* The relay drops the refusals of replicas, so they would wait for a port that nobody has. */
static void write_replicas(FILE *f, const Mosix__GatewayConfig *m, int family)
{
	size_t count = 0;

	for (size_t i = 0; i < m->n_ports; i++) {
		for (size_t t = 0; m->ports[i]->replicas && t < m->ports[i]->n_targets; t++) {
			if (!count++)
				fprintf(f, "%s saddr {", family == AF_INET ? "ip" : "ip6");
			fprintf(f, " %s,",
				job_address_text(m->ports[i]->targets[t]->address, family).s);
		}
	}
	if (count)
		fputs(" } return\n", f);
}

/*
 * A job has the host name of its home, and may look for its own servers under it. So its connection
 * to a port that nothing at home takes goes back to the job. Other NAT rules come first. The
 * test for a socket must also find one in TIME_WAIT, which "socket wildcard" does not.
 */
static void write_own_name(FILE *f, const Mosix__GatewayConfig *m)
{
	fputs("chain to_itself {\nsocket transparent { 0, 1 } return\n", f);
	write_replicas(f, m, AF_INET);
	write_replicas(f, m, AF_INET6);
	fputs("dnat ip to ip saddr\ndnat ip6 to ip6 saddr\n}\n"
	      "chain own_name { type nat hook prerouting priority dstnat + 50;\n" FROM_JOBS
	      "meta l4proto tcp fib daddr type local jump to_itself\n}\n",
	      f);
}

/*
 * An invalid packet would keep the job's address, and its receiver would reset the connection. The
 * relay's reminders (relay/half_closed.h) are meant only for connection tracking.
 */
static void write_filters(FILE *f)
{
	fputs("chain loopback { type filter hook prerouting priority raw;\n" FROM_JOBS
	      "ip daddr 127.0.0.0/8 drop\n" FROM_JOBS "ip saddr 127.0.0.0/8 drop\n}\n"
	      "chain reminders { type filter hook prerouting priority mangle;\n" FROM_JOBS
	      "tcp flags == ack | urg tcp urgptr 0 drop\n}\n"
	      "chain input { type filter hook input priority filter;\n" FROM_JOBS
	      "ct state invalid drop\n}\n"
	      "chain forward { type filter hook forward priority filter;\n" FROM_JOBS
	      "ct state invalid drop\n" TO_JOBS "ct state established,related accept\n" TO_JOBS
	      "ct status dnat accept\n" TO_JOBS "drop\n}\n",
	      f);
}

static void write_timeouts(FILE *f, int close_wait_seconds)
{
	fprintf(f,
		"ct timeout jobs4 { protocol tcp; l3proto ip; policy = { close_wait: %d }; }\n"
		"ct timeout jobs6 { protocol tcp; l3proto ip6; policy = { close_wait: %d }; }\n",
		close_wait_seconds, close_wait_seconds);
	fputs("chain timeouts {\n"
	      "meta nfproto ipv4 meta l4proto tcp ct timeout set jobs4\n"
	      "meta nfproto ipv6 meta l4proto tcp ct timeout set jobs6\n}\n"
	      "chain timeouts_from_jobs { type filter hook prerouting priority filter;\n" FROM_JOBS
	      "ct state new jump timeouts\n}\n"
	      "chain timeouts_to_jobs { type filter hook postrouting priority filter;\n" TO_JOBS
	      "ct state new jump timeouts\n}\n",
	      f);
}

int rules_apply(const Mosix__GatewayConfig *m, struct pool pool, struct rule_extras extras,
		struct err *e)
{
	_cleanup_free_ char *commands = NULL;
	size_t len;
	FILE *f = open_memstream(&commands, &len);

	if (!f)
		return err_sys(e, -ENOMEM, "cannot write rules");
	fputs("add table " GATEWAY_TABLE "\nflush table " GATEWAY_TABLE "\n"
	      "table " GATEWAY_TABLE " {\nchain published {\n",
	      f);
	for (size_t i = 0; i < m->n_ports; i++) {
		write_port(f, m->ports[i], AF_INET);
		write_port(f, m->ports[i], AF_INET6);
	}
	fputs("}\n", f);
	source_ports_write(f, m);
	write_translation(f, pool);
	write_filters(f);
	write_home_ports(f, m, pool);
	if (extras.own_name)
		write_own_name(f, m);
	if (extras.close_wait_seconds)
		write_timeouts(f, extras.close_wait_seconds);
	fputs("}\n", f);
	return fclose(f) ? err_sys(e, -ENOMEM, "cannot write rules") : rules_run(commands, e);
}
