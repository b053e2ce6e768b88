/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs a program that serves strangers without root's rights, and starts it again when it ends. The
 * daemon keeps the listening socket, so that clients wait meanwhile.
 */
#ifndef MOSIX_DAEMON_CLUSTER_CONFINED_HELPER_H
#define MOSIX_DAEMON_CLUSTER_CONFINED_HELPER_H

#include <stdint.h>

/* The program's descriptors. */
enum {
	HELPER_DAEMON_FD = 3, /* it may send single bytes here, and gets a file for each */
	HELPER_LISTENER_FD = 4,
};

struct mosixd;
struct confined_helper;

struct helper_kind {
	const char *name; /* of the program */
	/* Returns a new descriptor for the program's @question, or a negative errno. May be NULL.
	 */
	int (*answer)(struct mosixd *d, uint8_t question);
};

/* Takes @listener, even on failure. Returns NULL if memory is short. */
struct confined_helper *confined_helper_new(struct mosixd *d, const struct helper_kind *kind,
					    int listener);
/* Kills the program, and waits briefly until its socket is free. Accepts and returns NULL. */
struct confined_helper *confined_helper_stop(struct confined_helper *h);
/* The same, but the program runs on. */
struct confined_helper *confined_helper_leave(struct confined_helper *h);

#endif
