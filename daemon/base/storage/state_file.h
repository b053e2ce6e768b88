/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes the small files of CONF_STATE in the background, in the order of the calls. */
#ifndef MOSIX_DAEMON_BASE_STORAGE_STATE_FILE_H
#define MOSIX_DAEMON_BASE_STORAGE_STATE_FILE_H

#include <ev.h>
#include <sys/types.h>

struct state_file {
	const char *path; /* not copied */
	const char *text;
	mode_t mode;
	void (*done)(void *arg, int r); /* gets 0 or a negative errno */
	void *arg;
};

/* Replaces the file durably, unless it has that text. Calls done() at once if memory is short. */
void state_file_write(struct ev_loop *loop, struct state_file f);
/* Blocks until all files are written. Call it before the owners of done() are freed. */
void state_files_flush(void);

#endif
