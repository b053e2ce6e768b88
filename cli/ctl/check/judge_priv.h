/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Functions that the files behind judge.h share. */
#ifndef MOSIX_CLI_CTL_CHECK_JUDGE_PRIV_H
#define MOSIX_CLI_CTL_CHECK_JUDGE_PRIV_H

#include "cli/ctl/check/judge.h"

/* "n1, n2, n3", cut with "..." */
struct names {
	char text[120];
	unsigned int count;
};

void names_add(struct names *n, const char *name);

/* A new string, or NULL. */
char *text_of(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Takes both texts. */
void finding_add(struct findings *f, const char *check, bool hint, char *text, char *remedy);

/* users.c */
void judge_users(const struct checked_node *nodes, size_t count, struct findings *f);
/* cpus.c */
void judge_cpus(const struct checked_node *nodes, size_t count, struct findings *f);

#endif
