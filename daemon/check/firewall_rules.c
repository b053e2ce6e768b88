/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Follows the packets of jobs through a firewall's forward chains (firewall_rules.h). */
#include "daemon/check/firewall_rules.h"

#include <stdlib.h>
#include <string.h>

#include "common/number.h"

#define DEPTH_MAX 16    /* the kernel's limit for jumps */
#define CHAINS_MAX 4096 /* visits of one walk */

enum verdict { NEXT_RULE, RETURN, ACCEPT, DROP };

struct walk {
	const json_t *rules;
	const char *family, *table;
	struct pool pool;
	bool from_job;
	unsigned int visits;
};

static const char *text_of(const json_t *value)
{
	return json_is_string(value) ? json_string_value(value) : "";
}

static const char *field(const json_t *o, const char *key)
{
	return text_of(json_object_get(o, key));
}

static bool field_is(const json_t *o, const char *key, const char *value)
{
	return !strcmp(field(o, key), value);
}

/* ------------------------------------------------------------------ matches */

static bool is_gateway_name(const char *name)
{
	const size_t len = strlen(name);

	if (len && (name[len - 1] == '*' || name[len - 1] == '+'))
		return !strncmp(name, GATEWAY_DEVICE, len - 1);
	return !strcmp(name, GATEWAY_DEVICE);
}

static bool contains_pool(const json_t *prefix, struct pool pool)
{
	const json_int_t len = json_integer_value(json_object_get(prefix, "len"));
	struct in_addr a;

	if (inet_pton(AF_INET, field(prefix, "addr"), &a) != 1 || len < 0 || len > pool.prefix)
		return false;
	return len == 0 || (ntohl(a.s_addr) ^ pool.base) >> (32 - len) == 0;
}

/* True if @left is the device on the job's side of the packet. */
static bool is_job_device(const struct walk *w, const json_t *left)
{
	const char *key = field(json_object_get(left, "meta"), "key");

	return !strcmp(key, w->from_job ? "iifname" : "oifname") ||
	       !strcmp(key, w->from_job ? "iif" : "oif");
}

/* True if the packet's @left is certain to be the single @value. */
static bool has_value(const struct walk *w, const json_t *left, const json_t *value)
{
	const json_t *payload = json_object_get(left, "payload"), *ct = json_object_get(left, "ct");

	if (is_job_device(w, left))
		return is_gateway_name(text_of(value));
	if (field_is(payload, "protocol", "ip") &&
	    field_is(payload, "field", w->from_job ? "saddr" : "daddr"))
		return contains_pool(json_object_get(value, "prefix"), w->pool);
	if (field_is(ct, "key", "state"))
		return !strcmp(text_of(value), "new");
	if (field_is(ct, "key", "status"))
		return !w->from_job && !strcmp(text_of(value), "dnat");
	return field_is(json_object_get(left, "meta"), "key", "nfproto") &&
	       !strcmp(text_of(value), "ipv4");
}

static bool has_one_of(const struct walk *w, const json_t *left, const json_t *right)
{
	const json_t *list = json_is_array(right) ? right : json_object_get(right, "set");

	for (size_t i = 0; i < json_array_size(list); i++)
		if (has_value(w, left, json_array_get(list, i)))
			return true;
	return has_value(w, left, right);
}

static bool matches(const struct walk *w, const json_t *match)
{
	const json_t *left = json_object_get(match, "left");
	const json_t *right = json_object_get(match, "right");

	if (field_is(match, "op", "!="))
		return is_job_device(w, left) && text_of(right)[0] != '@' &&
		       !has_one_of(w, left, right);
	return has_one_of(w, left, right);
}

/* Returns the verdict that a verdict map has for the packet, or NULL. */
static const json_t *look_up(const struct walk *w, const json_t *vmap)
{
	const json_t *rows = json_object_get(json_object_get(vmap, "data"), "set");

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		if (has_value(w, json_object_get(vmap, "key"), json_array_get(row, 0)))
			return json_array_get(row, 1);
	}
	return NULL;
}

/* ------------------------------------------------------------------ chains */

static enum verdict walk_chain(struct walk *w, const char *chain, unsigned int depth);

static enum verdict run_statement(struct walk *w, const json_t *s, unsigned int depth)
{
	const json_t *jump = json_object_get(s, "jump"), *go = json_object_get(s, "goto");
	enum verdict v;

	if (json_object_get(s, "accept"))
		return ACCEPT;
	if (json_object_get(s, "drop") || json_object_get(s, "reject") ||
	    field_is(json_object_get(s, "xt"), "name", "REJECT"))
		return DROP;
	if (json_object_get(s, "return"))
		return RETURN;
	if (!jump && !go)
		return NEXT_RULE;
	v = walk_chain(w, field(jump ? jump : go, "target"), depth + 1);
	return v == RETURN && jump ? NEXT_RULE : v;
}

/* True for a statement that lets only some of the packets through to the rest of its rule. */
static bool ends_rule(const struct walk *w, const json_t *s)
{
	const json_t *match = json_object_get(s, "match"), *xt = json_object_get(s, "xt");

	if (match)
		return !matches(w, match);
	return json_object_get(s, "limit") ||
	       (field_is(xt, "type", "match") && !field_is(xt, "name", "comment"));
}

static enum verdict run_rule(struct walk *w, const json_t *statements, unsigned int depth)
{
	enum verdict v = NEXT_RULE;

	for (size_t i = 0; v == NEXT_RULE && i < json_array_size(statements); i++) {
		const json_t *s = json_array_get(statements, i), *vmap = json_object_get(s, "vmap");

		if (ends_rule(w, s))
			break;
		v = run_statement(w, vmap ? look_up(w, vmap) : s, depth);
	}
	return v;
}

static bool is_in_table(const struct walk *w, const json_t *o)
{
	return field_is(o, "family", w->family) && field_is(o, "table", w->table);
}

/* Returns ACCEPT, DROP or RETURN. */
static enum verdict walk_chain(struct walk *w, const char *chain, unsigned int depth)
{
	enum verdict v = NEXT_RULE;

	if (depth > DEPTH_MAX || ++w->visits > CHAINS_MAX)
		return ACCEPT;
	for (size_t i = 0; v == NEXT_RULE && i < json_array_size(w->rules); i++) {
		const json_t *rule = json_object_get(json_array_get(w->rules, i), "rule");

		if (is_in_table(w, rule) && field_is(rule, "chain", chain))
			v = run_rule(w, json_object_get(rule, "expr"), depth);
	}
	return v == NEXT_RULE ? RETURN : v;
}

static bool drops(struct walk *w, const json_t *chain, bool from_job)
{
	enum verdict v;

	w->from_job = from_job;
	w->visits = 0;
	v = walk_chain(w, field(chain, "name"), 0);
	return v == DROP || (v == RETURN && field_is(chain, "policy", "drop"));
}

static bool has_chain(const struct walk *w, const char *name)
{
	for (size_t i = 0; i < json_array_size(w->rules); i++) {
		const json_t *chain = json_object_get(json_array_get(w->rules, i), "chain");

		if (is_in_table(w, chain) && field_is(chain, "name", name))
			return true;
	}
	return false;
}

static const char *firewall_kind(const struct walk *w, const json_t *chain)
{
	if (!strcmp(w->table, "firewalld") || has_chain(w, "FORWARD_ZONES"))
		return "firewalld";
	if (has_chain(w, "ufw-user-forward"))
		return "ufw";
	if (has_chain(w, "DOCKER-USER"))
		return "docker";
	if (!strcmp(w->family, "ip") && !strcmp(w->table, "filter") &&
	    field_is(chain, "name", "FORWARD"))
		return "iptables";
	return "nft";
}

void firewall_find_blocks(const json_t *rules, struct pool pool, json_t *blocks)
{
	for (size_t i = 0; i < json_array_size(rules); i++) {
		const json_t *chain = json_object_get(json_array_get(rules, i), "chain");
		struct walk w = {.rules = rules,
				 .family = field(chain, "family"),
				 .table = field(chain, "table"),
				 .pool = pool};

		if (!field_is(chain, "hook", "forward") ||
		    (strcmp(w.family, "ip") != 0 && strcmp(w.family, "inet") != 0))
			continue;
		if (drops(&w, chain, true) || drops(&w, chain, false))
			json_array_append_new(blocks, json_pack("{s:s, s:s, s:s, s:s}", "family",
								w.family, "table", w.table, "chain",
								field(chain, "name"), "kind",
								firewall_kind(&w, chain)));
	}
}

/* ------------------------------------------------------------------ iptables-save */

static json_t *parse_target(const char *how, const char *name)
{
	if (!strcmp(name, "ACCEPT"))
		return json_pack("{s:n}", "accept");
	if (!strcmp(name, "DROP") || !strcmp(name, "REJECT"))
		return json_pack("{s:n}", "drop");
	if (!strcmp(name, "RETURN"))
		return json_pack("{s:n}", "return");
	return json_pack("{s:{s:s}}", how, "target", name);
}

/* Returns the statement for an option and its value, or NULL if it is unknown. */
static json_t *parse_option(const char *option, char *value, bool negated)
{
	const char *op = negated ? "!=" : "==";
	const char *address;

	if (!strcmp(option, "-j") || !strcmp(option, "-g"))
		return parse_target(option[1] == 'j' ? "jump" : "goto", value);
	if (!strcmp(option, "-i") || !strcmp(option, "-o"))
		return json_pack("{s:{s:s, s:{s:{s:s}}, s:s}}", "match", "op", op, "left", "meta",
				 "key", option[1] == 'i' ? "iifname" : "oifname", "right", value);
	if (strcmp(option, "-s") != 0 && strcmp(option, "-d") != 0)
		return NULL;
	address = strsep(&value, "/");
	return json_pack("{s:{s:s, s:{s:{s:s, s:s}}, s:{s:{s:s, s:i}}}}", "match", "op", op, "left",
			 "payload", "protocol", "ip", "field", option[1] == 's' ? "saddr" : "daddr",
			 "right", "prefix", "addr", address, "len",
			 value ? (int)number_after(value, "", 10) : 32);
}

/* Cuts a comment such as: -m comment --comment "for MOSIX". Returns what follows it. */
static char *skip_comment(char *rest)
{
	static const char begin[] = "comment --comment ";
	char *end;

	if (strncmp(rest, begin, strlen(begin)) != 0)
		return NULL;
	rest += strlen(begin);
	end = rest[0] == '"' ? strstr(rest + 1, "\" ") : strchr(rest, ' ');
	return end ? strchr(end, ' ') + 1 : NULL;
}

/* Parses what follows "-A ". Leaves out a rule with an unknown match, which never applies. */
static void parse_rule(json_t *rules, char *rest)
{
	const char *chain = strsep(&rest, " "), *option = "";
	json_t *statements = json_array();

	while (rest && strcmp(option, "-j") != 0) {
		const bool negated = !strncmp(rest, "! ", 2);
		json_t *s;

		rest += negated ? 2 : 0;
		option = strsep(&rest, " ");
		if (rest && !strcmp(option, "-m") && (rest = skip_comment(rest)))
			continue;
		s = rest ? parse_option(option, strsep(&rest, " "), negated) : NULL;
		if (json_array_append_new(statements, s) < 0) {
			json_decref(statements);
			return;
		}
	}
	json_array_append_new(rules,
			      json_pack("{s:{s:s, s:s, s:s, s:o}}", "rule", "family", "ip", "table",
					"filter", "chain", chain, "expr", statements));
}

/* Parses what follows ":", such as "FORWARD DROP [0:0]". */
static void parse_chain(json_t *rules, char *rest)
{
	const char *name = strsep(&rest, " ");

	json_array_append_new(rules,
			      json_pack("{s:{s:s, s:s, s:s, s:s, s:s}}", "chain", "family", "ip",
					"table", "filter", "name", name, "hook",
					strcmp(name, "FORWARD") ? "" : "forward", "policy",
					rest && !strncmp(rest, "DROP", 4) ? "drop" : "accept"));
}

json_t *firewall_parse_iptables(char *text)
{
	json_t *rules = json_array();
	char *line;

	while ((line = strsep(&text, "\n"))) {
		if (line[0] == ':')
			parse_chain(rules, line + 1);
		else if (!strncmp(line, "-A ", 3))
			parse_rule(rules, line + 3);
	}
	return rules;
}
