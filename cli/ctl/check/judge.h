/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl check: compares what the nodes tell of themselves (daemon/check/main.c) and says what is
 * wrong, and what to do about it. No I/O.
 */
#ifndef MOSIX_CLI_CTL_CHECK_JUDGE_H
#define MOSIX_CLI_CTL_CHECK_JUDGE_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct checked_node {
	const char *name; /* for people */
	const char *state;
	const char *version; /* of MOSIX; NULL = not known */
	const char *criu_problem;
	const char *error; /* why there is no report, or NULL */
	json_t *report;    /* borrowed; NULL = none */
	uint32_t number;
	bool self;
	/* Local times, in milliseconds: when it was asked, and when it had answered. */
	int64_t asked_ms, answered_ms;
};

struct finding {
	const char *check; /* "ports", "clocks", … */
	bool hint;         /* it works, but may surprise */
	char *text;
	char *remedy;
};

struct findings {
	struct finding *list;
	size_t count, size;
	bool failed; /* out of memory: something is missing */
};

/* The names of all checks, in order, ended by NULL. */
extern const char *const check_names[];

void check_judge(const struct checked_node *nodes, size_t count, struct findings *ret);
void findings_done(struct findings *f);

#endif
