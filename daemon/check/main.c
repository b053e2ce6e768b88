/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-check collects this node's part of "mosixctl check": which nodes it reaches (ports.c), its
 * users, host name, CPU, clock, firewall and system, what runs old code, and whether mosixd starts
 * at boot. mosixd runs it as a separate process (daemon/api/check_request.c) because it blocks on
 * the network and on the user database. It reads one "NUMBER ADDRESS PORT" line per node from
 * descriptor 4 and the list of old_processes.h from 5, and writes a JSON object to descriptor 3.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <net/if.h>
#include <netdb.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ckpt/process/cpu_features.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/cluster_key.h"
#include "common/version.h"
#include "daemon/check/firewall.h"
#include "daemon/check/old_processes.h"
#include "daemon/check/ports.h"
#include "daemon/check/system.h"

#define OUT_FD 3
#define NODES_FD 4
#define PROCESSES_FD 5
#define USERS_MAX 20000
/* The uids of people. System accounts may differ between machines. */
#define UID_FIRST 1000
#define UID_LAST 59999

struct check_targets {
	struct check_target *list;
	size_t count, size;
};

/* ------------------------------------------------------------------ nodes to probe */

static int add_target(struct check_targets *t, uint32_t node, struct in_addr addr, uint16_t port)
{
	const struct check_target target = {
		.node = node,
		.addr = {.sin_family = AF_INET, .sin_addr = addr, .sin_port = htons(port)},
		.fd = -1,
	};

	for (size_t i = 0; i < t->count; i++)
		if (t->list[i].addr.sin_addr.s_addr == addr.s_addr)
			return 0;
	return ARRAY_APPEND(t->list, t->size, t->count, target);
}

static int read_targets(struct check_targets *t, const struct conf *c)
{
	_cleanup_file_ FILE *f = fdopen(NODES_FD, "r");
	unsigned int node, port;
	struct in_addr addr;
	char text[32];
	int r = 0;

	while (f && r == 0 && fscanf(f, "%u %31s %u", &node, text, &port) == 3)
		if (inet_pton(AF_INET, text, &addr) == 1)
			r = add_target(t, node, addr, (uint16_t)port);
	/* Probe the seeds too: a seed that is not a known node may have another key. */
	for (uint32_t i = 0; i < c->seed_count && r == 0; i++)
		r = add_target(t, 0, c->seeds[i].addr, c->seeds[i].port);
	return r;
}

static json_t *probe_results_json(const struct check_targets *t)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < t->count; i++) {
		const struct check_target *target = &t->list[i];
		const char *error = target->tcp_error ? strerror(target->tcp_error) : "";
		char text[INET_ADDRSTRLEN];

		inet_ntop(AF_INET, &target->addr.sin_addr, text, sizeof(text));
		json_array_append_new(rows, json_pack("{s:I, s:s, s:s, s:b, s:b}", "node",
						      (json_int_t)target->node, "address", text,
						      "tcp", error, "udp", target->udp_answered,
						      "foreign", target->has_other_key));
	}
	return rows;
}

/* ------------------------------------------------------------------ facts about this machine */

static json_t *users_json(void)
{
	json_t *o = json_object();
	const struct passwd *p;
	int count = 0;

	setpwent();
	while (count < USERS_MAX && (p = getpwent())) {
		if (p->pw_uid < UID_FIRST || p->pw_uid > UID_LAST)
			continue;
		json_object_set_new(o, p->pw_name, json_integer(p->pw_uid));
		count++;
	}
	endpwent();
	return o;
}

/* Adds the host name and the address to which it resolves. */
static void add_own_name(json_t *o)
{
	const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
	char name[256] = "", text[INET_ADDRSTRLEN] = "";
	struct addrinfo *list = NULL;
	struct sockaddr_in sin;

	(void)gethostname(name, sizeof(name) - 1);
	if (getaddrinfo(name, NULL, &hints, &list) == 0) {
		memcpy(&sin, list->ai_addr, sizeof(sin));
		inet_ntop(AF_INET, &sin.sin_addr, text, sizeof(text));
		freeaddrinfo(list);
	}
	json_object_set_new(o, "hostname", json_string(name));
	json_object_set_new(o, "hostname_address", json_string(text));
}

static void add_cpu(json_t *o)
{
	json_t *flags = json_array();
	struct cpu cpu;

	if (cpu_read(&cpu) == 0) {
		for (size_t i = 0; i < cpu.flag_count; i++)
			json_array_append_new(flags, json_string(cpu.flags[i]));
		json_object_set_new(o, "xfeatures", json_integer((json_int_t)cpu.xfeatures));
		json_object_set_new(o, "xsave_size", json_integer(cpu.xsave_size));
		cpu_done(&cpu);
	}
	json_object_set_new(o, "cpu_flags", flags);
}

static int64_t wall_ms(void)
{
	return clock_read_nsec(CLOCK_REALTIME) / 1000000;
}

static int write_report(const struct conf *c, const struct check_targets *t, int64_t began_ms)
{
	_cleanup_free_ char *text = NULL;
	json_t *o = json_object();

	json_object_set_new(o, "began_ms", json_integer(began_ms));
	json_object_set_new(o, "port", json_integer(c->port));
	json_object_set_new(o, "grace", json_integer(c->grace));
	json_object_set_new(o, "reached", probe_results_json(t));
	json_object_set_new(o, "users", users_json());
	json_object_set_new(o, "strict", json_boolean(c->strict_users));
	json_object_set_new(
		o, "enabled",
		json_boolean(system("systemctl -q is-enabled mosixd >/dev/null 2>&1") == 0));
	json_object_set_new(o, "old_code", old_processes_json(PROCESSES_FD));
	json_object_set_new(o, "forward_blocks", firewall_blocks_json(c->pool));
	json_object_set_new(o, "has_gateway", json_boolean(if_nametoindex(GATEWAY_DEVICE)));
	json_object_set_new(o, "system", system_json());
	add_own_name(o);
	add_cpu(o);
	/* Take the time last, since it is compared with the time at which the answer arrives. */
	json_object_set_new(o, "time_ms", json_integer(wall_ms()));
	text = json_dumps(o, JSON_COMPACT);
	json_decref(o);
	return text ? fd_write_full(OUT_FD, text, strlen(text)) : -ENOMEM;
}

int main(int argc, char **argv)
{
	int64_t began_ms = wall_ms();
	struct check_targets t = {0};
	uint8_t key[KEY_SIZE];
	struct conf c;
	struct err e;
	int r;

	version_exit_if_asked(argc, argv);
	if (argc != 2) {
		fputs("mosix-check is started by mosixd; use 'mosixctl check'\n", stderr);
		return EXIT_FAILURE;
	}
	conf_init(&c);
	r = conf_load(&c, argv[1], &e);
	if (r == 0 || r == -ENOENT)
		r = key_load(c.key_path, key, &e);
	if (r == 0) {
		r = read_targets(&t, &c);
		if (r == 0)
			r = check_ports(t.list, t.count, key);
		if (r == 0)
			r = write_report(&c, &t, began_ms);
		if (r < 0)
			err_sys(&e, r, "Cannot check this node");
	}
	explicit_bzero(key, sizeof(key));
	free(t.list);
	if (r < 0)
		log_err("%s", e.text);
	return r < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
