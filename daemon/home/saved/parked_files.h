/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Looks after the directory with the images of parked jobs (ckpt/checkpoint/parked_image.h). It
 * works in passes: a thread lists the files, the loop judges each, and a thread removes or renames
 * them. So the loop never waits for the disk, and a pass also clears up after any crash. It starts
 * the holders that are missing.
 */
#ifndef MOSIX_DAEMON_HOME_SAVED_PARKED_FILES_H
#define MOSIX_DAEMON_HOME_SAVED_PARKED_FILES_H

#include "ckpt/checkpoint/parked_image.h"
#include "common/err.h"

struct mosixd;

struct parked_file {
	struct parked_image image;
	enum {
		PARKED_FILE_UNFINISHED,
		PARKED_FILE_READY,
		PARKED_FILE_TAKEN,
		PARKED_FILE_OF_HOLDER
	} kind;
	bool has_image; /* for a holder's file: there is one of the same copy, whole or not */
};

enum parked_verdict {
	PARKED_KEEP,
	PARKED_REMOVE,
	PARKED_TAKE_BACK, /* makes it ready for the generation after its next one */
};

/* A pass calls these, in this order. */
struct parked_files_owner {
	enum parked_verdict (*judge)(struct mosixd *d, const struct parked_file *f);
	void (*taken_back)(struct mosixd *d, struct parked_image renamed);
	/* Only if it has taken back all that it should. Otherwise another pass follows. */
	void (*pass_done)(struct mosixd *d, uint64_t pass);
};

/* Prepares the directory, and starts the first pass. */
void parked_files_start(struct mosixd *d, const struct parked_files_owner *owner);
void parked_files_stop(void);
/* Returns 0, or a negative errno with a message if this node cannot keep images. */
int parked_files_check(struct err *e);
/* Asks for a pass that begins after this call, and returns its number. */
uint64_t parked_files_request_pass(void);
/* Makes a taken image unusable at once. It may wait for the disk, so it is a last resort. */
void parked_files_discard(struct parked_image image);

#endif
