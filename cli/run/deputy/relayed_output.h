/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The deputy's side of a relayed file (job/guest/relayed_files.h). @fd is the real open file. */
#ifndef MOSIX_CLI_RUN_DEPUTY_RELAYED_OUTPUT_H
#define MOSIX_CLI_RUN_DEPUTY_RELAYED_OUTPUT_H

#include <stdint.h>
#include <sys/types.h>

#include "job/link/link.h"

void relayed_output_begin(unsigned int stream, int fd);
/* A writer that was killed may have left the first part of a long write. */
void relayed_output_end(unsigned int stream, int fd);
/* True if the guest has been allowed to answer writes early. */
bool relayed_output_has_gone_early(unsigned int stream);

/* These return the number of bytes, or a negative errno. */

/* Keeps output for the next LINK_CALL_WRITE. */
ssize_t relayed_output_collect(unsigned int stream, const void *data, size_t len);
/* Writes output in the way of the last such call, and behind its bytes. */
ssize_t relayed_output_continue(unsigned int stream, int fd, const void *data, size_t len);

/* Makes a call from LINK_CALL_SEEK on. Returns its result, or a negative errno. */
int64_t relayed_output_call(unsigned int stream, int fd, enum link_call call,
			    const uint64_t args[LINK_CALL_WORDS]);

#endif
