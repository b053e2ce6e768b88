/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The rules of mosixctl check: compares the nodes' reports (from daemon/check/main.c) and lists
 * each problem with its remedy. Does no I/O; check.c fetches the reports and prints the findings.
 */
#ifndef MOSIX_CLI_CTL_CHECK_JUDGE_H
#define MOSIX_CLI_CTL_CHECK_JUDGE_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

struct checked_node {
	const char *name; /* for display */
	const char *state;
	const char *version; /* of MOSIX; NULL = not known */
	const char *criu_problem;
	enum cause criu_cause;
	const char *error; /* why there is no report, or NULL */
	json_t *report;    /* borrowed; NULL = none */
	uint32_t number;
	bool self;
	bool is_refused; /* for its MOSIX_PROTOCOL */
	/* Local wall-clock times, in milliseconds, of the request and of the reply. */
	int64_t asked_ms, answered_ms;
};

struct finding {
	const char *check; /* "ports", "clocks", … */
	bool hint;         /* not a problem, but may surprise the user */
	char *text;
	char *remedy;
};

struct findings {
	struct finding *list;
	size_t count, size;
	bool out_of_memory; /* out of memory: the list is incomplete */
};

/* The names of all checks, in order, terminated by NULL. */
extern const char *const check_names[];

void check_judge(const struct checked_node *nodes, size_t count, struct findings *ret);
void findings_done(struct findings *f);

#endif
