/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects the keys that a job has not read when it ends, and puts them back into the user's
 * terminal for the shell. Nobody can peek at a terminal, so the deputy had to take them out.
 */
#ifndef MOSIX_CLI_RUN_USER_TYPED_AHEAD_H
#define MOSIX_CLI_RUN_USER_TYPED_AHEAD_H

#include <stddef.h>
#include <stdint.h>

#include "cli/run/user/user_terminal.h"
#include "job/link/link.h"

/* Starts zeroed. */
struct typed_ahead {
	uint8_t last_sent[LINK_KEYS_MAX]; /* a ring */
	uint64_t sent;
	uint8_t unread[LINK_KEYS_MAX];
	size_t len;
	bool is_known; /* the guest has said what its terminal held */
	bool is_cut;
};

/* Notes keys that go to the job. */
void typed_ahead_note_sent(struct typed_ahead *k, const uint8_t *keys, size_t len);
/* Handles LINK_KEYS. */
void typed_ahead_note_unread(struct typed_ahead *k, const uint8_t *keys, size_t len, bool is_cut);
/* Adds the keys that were still on their way; the job's terminal has got the first @taken. */
void typed_ahead_note_taken(struct typed_ahead *k, uint64_t taken);
/* Leaves @t in the user's modes. Returns false if keys are lost that were more than empty lines. */
bool typed_ahead_give_back(struct typed_ahead *k, struct term *t);

#endif
