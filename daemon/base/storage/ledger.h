/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A ledger keeps state on disk that changes in many small steps. Its owner holds the state in
 * memory, and adds an entry for each change. The next daemon gets each entry once, in order.
 *
 * An entry goes at once to the tail, a file in /run that survives kill -9. A second later a thread
 * appends the new entries to the file on disk. When that file has doubled, or a write has failed,
 * the owner's description of its whole state replaces it.
 */
#ifndef MOSIX_DAEMON_BASE_STORAGE_LEDGER_H
#define MOSIX_DAEMON_BASE_STORAGE_LEDGER_H

#include <ev.h>

#include "daemon/base/storage/ledger_lines.h"

struct ledger;

struct ledger_owner {
	const char *path, *tail_path;
	ledger_take_fn *take;
	/* Calls ledger_add() with entries from which take() can rebuild the whole state. */
	void (*describe)(void *arg);
	void *arg;
	/* The entries up to @serial are on disk, unless @error is negative. May be NULL. */
	void (*written)(void *arg, uint64_t serial, int error);
};

/* Reads the entries, and logs any damage. Blocks. Returns NULL if out of memory. */
struct ledger *ledger_new(struct ev_loop *loop, const struct ledger_owner *owner);
/* Waits for the disk, and may call describe(). */
void ledger_free(struct ledger *l);

void ledger_add(struct ledger *l, const struct packer *entry);
/* Lets the entries that were added go to disk without delay. Returns the last one's serial. */
uint64_t ledger_hurry(struct ledger *l);
/* Returns 0, or the negative errno of the last write. */
int ledger_error(const struct ledger *l);

#endif
