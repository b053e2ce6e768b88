/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl check: reports the processes of a node that an upgrade has not reached yet. */
#include <string.h>

#include "cli/ctl/check/judge_priv.h"

static char *helper_remedy(const char *node, const char *name, const char *postponed)
{
	if (*postponed)
		return format_text(
			"remove that cause, or wait until it ends: mosixd on %s tries again "
			"every 30 s",
			node);
	return format_text("on %s: systemctl %s mosixd (jobs keep running)", node,
			   strcmp(name, "mosixd") ? "reload" : "restart");
}

static void add_helper(const struct checked_node *n, const json_t *row, struct findings *f)
{
	const char *name = report_text(row, "name"), *postponed = report_text(row, "postponed");
	const bool library = json_is_true(json_object_get(row, "library"));

	finding_add(f, "upgrade", library,
		    format_text("%s on %s still runs %s%s%s", name, n->name,
				library ? "an old library" : "its old program",
				*postponed ? ", because " : "", postponed),
		    helper_remedy(n->name, name, postponed));
}

void judge_old_code(const struct checked_node *n, struct findings *f)
{
	const json_t *rows = json_object_get(n->report, "old_code");
	struct node_names guests = {0}, deputies = {0};

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		const char *job = report_text(row, "job");

		if (!*job)
			add_helper(n, row, f);
		else if (!strcmp(report_text(row, "name"), "mosix-run"))
			names_add(&deputies, job);
		else
			names_add(&guests, job);
	}
	if (guests.count)
		finding_add(f, "upgrade", true,
			    format_text("mosix-guest on %s still runs old code for job%s %s",
					n->name, guests.count > 1 ? "s" : "", guests.text),
			    format_text("a job gets a new one when it moves: mosixctl migrate JOB "
					"NODE; or let it end"));
	if (deputies.count)
		finding_add(f, "upgrade", true,
			    format_text("mosix-run on %s still runs old code for job%s %s", n->name,
					deputies.count > 1 ? "s" : "", deputies.text),
			    format_text("it has only its user's rights, and ends with the job"));
}
