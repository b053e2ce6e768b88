/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl check: finds problems with nodes, ports, keys, clocks and settings; see judge.h. The
 * other files of this folder hold the remaining checks.
 */
#include "cli/ctl/check/judge.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/ctl/check/judge_priv.h"
#include "common/array.h"
#include "common/config/settings.h"
#include "common/protocol.h"

#define CLOCK_MS 1000 /* tolerated skew: file times are compared between nodes */

const char *const check_names[] = {"nodes",    "ports",   "keys",     "clocks", "users",
				   "names",    "cpus",    "criu",     "boot",   "settings",
				   "firewall", "upgrade", "security", "gpus",   NULL};

void findings_done(struct findings *f)
{
	for (size_t i = 0; i < f->count; i++) {
		free(f->list[i].text);
		free(f->list[i].remedy);
	}
	free(f->list);
	*f = (struct findings){0};
}

void finding_add(struct findings *f, const char *check, bool hint, char *text, char *remedy)
{
	if (!text || !remedy || ARRAY_RESERVE(f->list, f->size, f->count + 1) < 0) {
		f->out_of_memory = true;
		free(text);
		free(remedy);
		return;
	}
	f->list[f->count++] =
		(struct finding){.check = check, .hint = hint, .text = text, .remedy = remedy};
}

char *format_text(const char *fmt, ...)
{
	va_list ap;
	char *s;
	int n;

	va_start(ap, fmt);
	n = vasprintf(&s, fmt, ap);
	va_end(ap);
	return n < 0 ? NULL : s;
}

const char *report_text(const json_t *o, const char *key)
{
	const char *text = json_string_value(json_object_get(o, key));

	return text ? text : "";
}

void names_add(struct node_names *n, const char *name)
{
	size_t len = strlen(n->text);

	n->count++;
	if (len + strlen(name) + 8 < sizeof(n->text))
		snprintf(n->text + len, sizeof(n->text) - len, "%s%s", len ? ", " : "", name);
	else if (len < 3 || strcmp(n->text + len - 3, "...") != 0)
		snprintf(n->text + len, sizeof(n->text) - len, ", ...");
}

/* ------------------------------------------------------------------ ports and keys */

/*
 * The nodes that failed to reach one node's port, by kind of failure: TCP only, UDP only, a
 * different key (foreign), or both protocols (silent).
 */
struct reach {
	struct node_names tcp, udp, foreign, silent;
	unsigned int tried;
	const char *tcp_error; /* the first; "" if all reached it by TCP, or none has tried */
};

static void add_attempt(struct reach *r, const char *from, const json_t *row)
{
	bool tcp = !*json_string_value(json_object_get(row, "tcp"));
	bool udp = json_is_true(json_object_get(row, "udp"));

	r->tried++;
	if (!*r->tcp_error)
		r->tcp_error = report_text(row, "tcp");
	if (json_is_true(json_object_get(row, "foreign")))
		names_add(&r->foreign, from);
	else if (!tcp && !udp)
		names_add(&r->silent, from);
	else if (!tcp)
		names_add(&r->tcp, from);
	else if (!udp)
		names_add(&r->udp, from);
}

static bool is_valid_row(const json_t *row)
{
	return json_is_string(json_object_get(row, "tcp")) &&
	       json_is_string(json_object_get(row, "address")) &&
	       json_is_integer(json_object_get(row, "node"));
}

/* Collects the results of all nodes' attempts to reach node @number. */
static void collect_attempts(const struct checked_node *nodes, size_t count, uint32_t number,
			     struct reach *ret)
{
	*ret = (struct reach){.tcp_error = ""};
	for (size_t i = 0; i < count; i++) {
		const json_t *rows = json_object_get(nodes[i].report, "reached"), *row;
		size_t at;

		json_array_foreach(rows, at, row)
		{
			if (is_valid_row(row) &&
			    json_integer_value(json_object_get(row, "node")) == number)
				add_attempt(ret, nodes[i].name, row);
		}
	}
}

static void add_blocked(struct findings *f, const struct checked_node *to, const char *what,
			const struct node_names *from, unsigned int tried, json_int_t port)
{
	if (!from->count)
		return;
	finding_add(
		f, "ports", false,
		format_text("%s cannot reach %s port %lld of %s",
			    from->count == tried && tried > 1 ? "the other nodes" : from->text,
			    what, (long long)port, to->name),
		format_text("open it in the firewall of %s, for TCP and UDP: ufw allow %lld, or "
			    "firewall-cmd --permanent --add-port=%lld/tcp --add-port=%lld/udp && "
			    "firewall-cmd --reload",
			    to->name, (long long)port, (long long)port, (long long)port));
}

static void add_foreign(struct findings *f, const char *name, const struct node_names *others)
{
	finding_add(f, "keys", false,
		    format_text("%s has a different cluster key from %s", name, others->text),
		    format_text("copy " CONF_KEY
				" from a node that has the right one to %s (scp -p), "
				"then on %s: systemctl restart mosixd",
				name, name));
}

static void judge_port(const struct checked_node *nodes, size_t count, const struct checked_node *n,
		       struct findings *f)
{
	json_int_t port = json_integer_value(json_object_get(n->report, "port"));
	struct reach r;

	port = port ? port : CONF_PORT;
	collect_attempts(nodes, count, n->number, &r);
	if (r.foreign.count)
		add_foreign(f, n->name, &r.foreign);
	add_blocked(f, n, "UDP", &r.udp, r.tried, port);
	/* judge_nodes() reports a node that does not answer at all. */
	if (!n->report)
		return;
	add_blocked(f, n, "TCP and UDP", &r.silent, r.tried, port);
	add_blocked(f, n, "TCP", &r.tcp, r.tried, port);
}

/*
 * Judges a seed address that belongs to no known node. The machine there may have a different key,
 * or be gone.
 */
static void judge_seed(const struct checked_node *n, const json_t *row, struct findings *f)
{
	const char *address = json_string_value(json_object_get(row, "address"));
	bool reached = !*json_string_value(json_object_get(row, "tcp"));

	if (json_is_true(json_object_get(row, "foreign")))
		finding_add(
			f, "keys", false,
			format_text("the machine at %s, a seed of %s, has a different cluster key",
				    address, n->name),
			format_text(
				"on the machine that is in the wrong cluster: mosixctl leave, then "
				"mosixctl join HOST"));
	else if (reached && !json_is_true(json_object_get(row, "udp")))
		finding_add(f, "ports", false,
			    format_text("%s cannot reach the UDP port of its seed %s", n->name,
					address),
			    format_text("open it in the firewall of %s", address));
	else if (!reached)
		finding_add(
			f, "settings", true,
			format_text("%s has the seed %s, where no node answers", n->name, address),
			format_text("if that node is gone for good, replace it in the setting "
				    "'seeds' of " CONF_FILE " on %s",
				    n->name));
}

static void judge_ports(const struct checked_node *nodes, size_t count, struct findings *f)
{
	for (size_t i = 0; i < count; i++) {
		const json_t *rows = json_object_get(nodes[i].report, "reached"), *row;
		size_t at;

		judge_port(nodes, count, &nodes[i], f);
		json_array_foreach(rows, at, row)
		{
			if (is_valid_row(row) && !json_integer_value(json_object_get(row, "node")))
				judge_seed(&nodes[i], row, f);
		}
	}
}

/* ------------------------------------------------------------------ nodes without a report */

static void add_absent(const struct checked_node *nodes, size_t count, const struct checked_node *n,
		       struct findings *f)
{
	const char *why;
	struct reach r;

	/* judge_port() reports a different key or a closed UDP port. */
	collect_attempts(nodes, count, n->number, &r);
	if (r.foreign.count || r.udp.count)
		return;
	why = r.tcp_error;
	finding_add(
		f, "nodes", false,
		format_text("%s is %s%s%s%s", n->name,
			    strcmp(n->state, "alive") != 0 ? n->state : "alive, but not linked",
			    *why ? " (its port: " : "", why, *why ? ")" : ""),
		format_text(
			"if it runs: 'systemctl restart mosixd' there, and open the port in its "
			"firewall for TCP and UDP; if it is gone for good: mosixctl leave %s",
			n->name));
}

static void add_refused(const struct checked_node *nodes, size_t count,
			const struct checked_node *n, struct findings *f)
{
	for (const struct checked_node *self = nodes; self < nodes + count; self++)
		if (self->self)
			finding_add(
				f, "nodes", false,
				format_text("%s has MOSIX %s, which cannot work with the %s of %s",
					    n->name, n->version ? n->version : "?",
					    self->version ? self->version : "?", self->name),
				format_text(PROTOCOL_REMEDY));
}

static void judge_nodes(const struct checked_node *nodes, size_t count, struct findings *f)
{
	for (size_t i = 0; i < count; i++) {
		const struct checked_node *n = &nodes[i];

		/* A node that left in an orderly way was switched off or is restarting. */
		if (n->report || !strcmp(n->state, "left"))
			continue;
		if (n->is_refused && !strcmp(n->state, "alive"))
			add_refused(nodes, count, n, f);
		else if (n->error)
			finding_add(f, "nodes", false, format_text("%s: %s", n->name, n->error),
				    format_text("on %s: journalctl -u mosixd", n->name));
		else
			add_absent(nodes, count, n, f);
	}
}

/* ------------------------------------------------------------------ clocks */

/*
 * Returns how many milliseconds the node's clock is ahead of ours (negative: behind). The result is
 * a lower bound, so that a slow reply is not mistaken for a wrong clock.
 */
static int64_t clock_ahead(const struct checked_node *n)
{
	int64_t begin = json_integer_value(json_object_get(n->report, "began_ms"));
	int64_t end = json_integer_value(json_object_get(n->report, "time_ms"));

	if (begin <= 0 || end <= 0)
		return 0;
	if (end > n->answered_ms)
		return end - n->answered_ms;
	return begin < n->asked_ms ? begin - n->asked_ms : 0;
}

static void add_clock(struct findings *f, const char *name, int64_t ahead)
{
	finding_add(f, "clocks", false,
		    format_text("the clock of %s is %.1f s %s the others", name,
				(double)(ahead < 0 ? -ahead : ahead) / 1000,
				ahead < 0 ? "behind" : "ahead of"),
		    format_text("on %s: timedatectl set-ntp true", name));
}

static void judge_clocks(const struct checked_node *nodes, size_t count, struct findings *f)
{
	size_t others = 0, ahead = 0, behind = 0;
	const char *self = "this node";
	int64_t sum = 0;

	for (size_t i = 0; i < count; i++) {
		int64_t a = clock_ahead(&nodes[i]);

		if (nodes[i].self)
			self = nodes[i].name;
		else if (nodes[i].report)
			others++;
		ahead += a > CLOCK_MS;
		behind += a < -CLOCK_MS;
		sum += a;
	}
	/* If most other clocks differ from ours in the same direction, ours is the wrong one. */
	if (others > 1 && (ahead * 2 > others || behind * 2 > others)) {
		add_clock(f, self, -sum / (int64_t)others);
		return;
	}
	for (size_t i = 0; i < count; i++)
		if (llabs(clock_ahead(&nodes[i])) > CLOCK_MS)
			add_clock(f, nodes[i].name, clock_ahead(&nodes[i]));
}

/* ------------------------------------------------------------------ names and settings */

static void judge_host_name(const struct checked_node *n, struct findings *f)
{
	const char *name = json_string_value(json_object_get(n->report, "hostname"));
	const char *addr = json_string_value(json_object_get(n->report, "hostname_address"));

	if (!name || !addr || strncmp(addr, "127.", 4) != 0)
		return;
	finding_add(
		f, "names", true,
		format_text("on %s the host name %s resolves to %s: programs that announce their "
			    "address (MPI, for example) will announce one that other nodes cannot "
			    "reach",
			    n->name, name, addr),
		format_text("in /etc/hosts of %s, replace %s with the node's real address", n->name,
			    addr));
}

static void judge_settings(const struct checked_node *nodes, size_t count, struct findings *f)
{
	const struct checked_node *first = NULL;

	for (size_t i = 0; i < count; i++) {
		const struct checked_node *n = &nodes[i];
		json_int_t grace = json_integer_value(json_object_get(n->report, "grace"));

		if (!n->report)
			continue;
		if (!first)
			first = n;
		if (grace != json_integer_value(json_object_get(first->report, "grace")))
			finding_add(f, "settings", false,
				    format_text("%s and %s have different values of grace",
						first->name, n->name),
				    format_text("set the same value in [cluster] of " CONF_FILE
						" on all nodes, then: systemctl reload mosixd"));
		if (n->version && first->version && strcmp(n->version, first->version) != 0)
			finding_add(
				f, "settings", true,
				format_text("%s has MOSIX %s, and %s has %s", first->name,
					    first->version, n->name, n->version),
				format_text(
					"install the newer version on all nodes, then: systemctl "
					"restart mosixd (jobs keep running)"));
	}
}

void check_judge(const struct checked_node *nodes, size_t count, struct findings *ret)
{
	*ret = (struct findings){0};
	judge_nodes(nodes, count, ret);
	judge_ports(nodes, count, ret);
	judge_clocks(nodes, count, ret);
	judge_users(nodes, count, ret);
	judge_cpus(nodes, count, ret);
	judge_settings(nodes, count, ret);
	judge_systems(nodes, count, ret);
	for (size_t i = 0; i < count; i++) {
		const struct checked_node *n = &nodes[i];

		judge_host_name(n, ret);
		judge_firewall(n, ret);
		judge_old_code(n, ret);
		if (json_is_false(json_object_get(n->report, "enabled")))
			finding_add(ret, "boot", true,
				    format_text("mosixd will not start at the next boot of %s",
						n->name),
				    format_text("on %s: systemctl enable mosixd", n->name));
	}
}
