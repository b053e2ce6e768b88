/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The list of pages that the source has already sent, so that criu and tar do not save them again.
 * The worker writes it to a file for the library that it preloads into both programs
 * (ckpt/preload/hide_pages.c).
 *
 * criu starts while the worker is still sending the last pages. The worker keeps the file locked
 * until then, and seals it when the list is complete.
 */
#ifndef MOSIX_CKPT_CRIU_HIDDEN_PAGES_H
#define MOSIX_CKPT_CRIU_HIDDEN_PAGES_H

#include "ckpt/preload/hidden_file.h"

struct hidden_list {
	int fd; /* the file; empty until hidden_publish() */
	struct hidden_range *list;
	size_t count, size;
};

/* These three return 0 or a negative errno. */
int hidden_init(struct hidden_list *h);
int hidden_add(struct hidden_list *h, struct hidden_owner owner, uint64_t start, uint64_t end);
int hidden_publish(struct hidden_list *h);
/* Makes a criu that waits for the list give up. Does nothing after hidden_publish(). */
void hidden_cancel(struct hidden_list *h);
void hidden_done(struct hidden_list *h);

struct hidden_environment {
	char list[64];
};

/* Formats HIDDEN_ENV. Call it in a child of the process that holds @fd. */
void hidden_environment(int fd, struct hidden_environment *ret);

#endif
