/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Helpers and checks that the files of this folder share. Other code uses judge.h. */
#ifndef MOSIX_CLI_CTL_CHECK_JUDGE_PRIV_H
#define MOSIX_CLI_CTL_CHECK_JUDGE_PRIV_H

#include "cli/ctl/check/judge.h"

/* A list of node names like "n1, n2, n3". It ends in "..." if it is too long. */
struct node_names {
	char text[120];
	unsigned int count;
};

/* judge.c */
void names_add(struct node_names *n, const char *name);

/* Returns a string in a node's report, or "" if there is none. */
const char *report_text(const json_t *o, const char *key);
/* Returns a newly allocated formatted string, or NULL. */
char *format_text(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/*
 * Appends a finding and takes ownership of @text and @remedy. Sets f->out_of_memory if either is
 * NULL.
 */
void finding_add(struct findings *f, const char *check, bool hint, char *text, char *remedy);

/* users.c */
void judge_users(const struct checked_node *nodes, size_t count, struct findings *f);
/* cpus.c */
void judge_cpus(const struct checked_node *nodes, size_t count, struct findings *f);
/* firewall.c */
void judge_firewall(const struct checked_node *n, struct findings *f);
/* system.c */
void judge_systems(const struct checked_node *nodes, size_t count, struct findings *f);
/* old_code.c */
void judge_old_code(const struct checked_node *n, struct findings *f);

#endif
