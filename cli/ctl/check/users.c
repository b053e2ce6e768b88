/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl check: finds users whose UID differs between nodes, and UIDs that belong to different
 * users. Both matter because jobs and files carry the UID, not the name. Also finds the nodes that
 * do not admit users strictly.
 */
#include <inttypes.h>
#include <stdio.h>

#include "cli/ctl/check/judge_priv.h"

#define SHOWN 10

/* Adds @node to the list at table[key][value]. */
static void note_node(json_t *table, const char *key, const char *value, const char *node)
{
	json_t *row = json_object_get(table, key);
	const char *before;
	char text[120];

	if (!row) {
		row = json_object();
		json_object_set_new(table, key, row);
	}
	before = json_string_value(json_object_get(row, value));
	snprintf(text, sizeof(text), "%s%s%s", before ? before : "", before ? ", " : "", node);
	json_object_set_new(row, value, json_string(text));
}

static void collect_users(const struct checked_node *nodes, size_t count, json_t *names,
			  json_t *numbers)
{
	for (size_t i = 0; i < count; i++) {
		json_t *users = json_object_get(nodes[i].report, "users"), *v;
		const char *name;

		json_object_foreach(users, name, v)
		{
			char number[24];

			snprintf(number, sizeof(number), "%" PRId64,
				 (int64_t)json_integer_value(v));
			note_node(names, name, number, nodes[i].name);
			note_node(numbers, number, name, nodes[i].name);
		}
	}
}

/* Formats a row like "1000 on n1, n2; 1001 on n3". */
static void format_row(json_t *row, char *buf, size_t size)
{
	const char *value;
	size_t n = 0;
	json_t *v;

	buf[0] = '\0';
	json_object_foreach(row, value, v) if (n < size) n += (size_t)snprintf(
		buf + n, size - n, "%s%s on %s", n ? "; " : "", value, json_string_value(v));
}

static void add_rest(struct findings *f, unsigned int count, const char *what)
{
	if (count > SHOWN)
		finding_add(
			f, "users", false, format_text("... and %u more %s", count - SHOWN, what),
			format_text("a directory service (LDAP) gives users the same UID on all "
				    "nodes"));
}

static void judge_user_names(json_t *names, struct findings *f)
{
	unsigned int count = 0;
	const char *name;
	char text[300];
	json_t *row;

	json_object_foreach(names, name, row)
	{
		if (json_object_size(row) < 2 || ++count > SHOWN)
			continue;
		format_row(row, text, sizeof(text));
		finding_add(f, "users", false,
			    format_text("the user %s has the UID %s", name, text),
			    format_text("give %s the same UID on all nodes (usermod -u), and chown "
					"the files that have the old one",
					name));
	}
	add_rest(f, count, "users with different UIDs");
}

/* True if judge_user_names() already reports one of the users in @row. */
static bool is_reported(json_t *names, json_t *row)
{
	const char *name;
	json_t *v;

	json_object_foreach(row, name,
			    v) if (json_object_size(json_object_get(names, name)) > 1) return true;
	return false;
}

static void judge_uids(json_t *names, json_t *numbers, struct findings *f)
{
	unsigned int count = 0;
	const char *number;
	char text[300];
	json_t *row;

	json_object_foreach(numbers, number, row)
	{
		if (json_object_size(row) < 2 || is_reported(names, row) || ++count > SHOWN)
			continue;
		format_row(row, text, sizeof(text));
		finding_add(f, "users", false,
			    format_text("the UID %s belongs to %s: each can read the other's files",
					number, text),
			    format_text("give one of them another UID (usermod -u)"));
	}
	add_rest(f, count, "UIDs that different users share");
}

static void judge_strictness(const struct checked_node *nodes, size_t count, struct findings *f)
{
	struct node_names lenient = {0};

	for (size_t i = 0; i < count; i++)
		if (json_is_false(json_object_get(nodes[i].report, "strict")))
			names_add(&lenient, nodes[i].name);
	if (lenient.count)
		finding_add(f, "users", true,
			    format_text("on %s, a program in a sandbox can leave it through a job, "
					"and PAM has no say",
					lenient.text),
			    format_text("set \"strict = yes\" under [users] in mosixd.conf there, "
					"and run: systemctl reload mosixd"));
}

void judge_users(const struct checked_node *nodes, size_t count, struct findings *f)
{
	json_t *names = json_object(), *numbers = json_object();

	collect_users(nodes, count, names, numbers);
	judge_user_names(names, f);
	judge_uids(names, numbers, f);
	judge_strictness(nodes, count, f);
	json_decref(names);
	json_decref(numbers);
}
