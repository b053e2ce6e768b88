/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The deputy's side of a relayed file (job/guest/family/relayed_files.h). */
#ifndef MOSIX_CLI_RUN_FAMILY_RELAYED_OUTPUT_H
#define MOSIX_CLI_RUN_FAMILY_RELAYED_OUTPUT_H

#include <stdint.h>
#include <sys/types.h>

/* From now on, the deputy collects the output of @stream for LINK_CALL_WRITE. */
void relayed_output_add(unsigned int stream, int fd);
/* A writer that was killed may have left the first part of a long write. */
void relayed_output_end(unsigned int stream, int fd);
bool relayed_output_is(unsigned int stream);
/* Returns @len or a negative errno. */
ssize_t relayed_output_collect(unsigned int stream, const void *data, size_t len);
/*
 * Writes what was collected to @fd, at an offset or one of LINK_AT_*. Returns the number of bytes
 * or a negative errno.
 */
int64_t relayed_output_write(unsigned int stream, int fd, uint64_t at);

#endif
