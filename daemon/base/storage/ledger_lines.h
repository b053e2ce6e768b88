/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The format of a ledger's files (ledger.h). Each entry is a line of binary data: a checksum (4
 * bytes), a rising serial (8) and the contents. Newlines in it are escaped, so that a reader finds
 * the next entry after any damage, and no user's text can pose as an entry.
 */
#ifndef MOSIX_DAEMON_BASE_STORAGE_LEDGER_LINES_H
#define MOSIX_DAEMON_BASE_STORAGE_LEDGER_LINES_H

#include "common/pack.h"

/* Returns false if it cannot use the entry. */
typedef bool ledger_take_fn(void *arg, struct unpacker *entry);

void ledger_lines_put(struct packer *out, uint64_t serial, const void *data, size_t len);
/*
 * Calls @take for each entry in @text whose serial exceeds *@serial, and raises that. Overwrites
 * @text. Returns the number of damaged entries.
 */
size_t ledger_lines_parse(uint8_t *text, size_t len, uint64_t *serial, ledger_take_fn *take,
			  void *arg);

#endif
