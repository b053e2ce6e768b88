/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * At home a job has the deputy's own open file in place of each stream that the deputy would copy
 * to a regular file, as after "2>&1". So a write is in the file when it returns, at the offset that
 * the job shares with the deputy and its callers. stream_kind.lends_file marks these streams.
 *
 * The stream stays idle and open until the job ends or leaves. Our searches skip the file, and a
 * dump takes it for the stream's pipe (common/files/lent_file.h). Away from home, the job has a
 * relayed file (relayed_files.h), and the tether catches the calls that this would refuse
 * (tether/deputy_calls.h).
 *
 * An open of /dev/stdout gives the job a further open file, which becomes the same stream. So the
 * job leaves only while that writes at the end of the file, where the deputy then goes on.
 *
 * We keep no descriptor of the file, because each close may wait for its server.
 */
#ifndef MOSIX_JOB_GUEST_LENT_FILES_H
#define MOSIX_JOB_GUEST_LENT_FILES_H

#include "common/pack.h"
#include "job/guest/streams.h"

struct lent_numbers {
	uint32_t list[STDIO_PIPES_MAX];
	uint8_t count;
};

/*
 * Replaces *@fd, the job's end of the idle @stream, by the deputy's descriptor @number if that has
 * this @type. Returns true if it has. For S_IFIFO, the former end stays the caller's.
 */
bool lent_files_replace(struct streams *s, unsigned int stream, int number, mode_t type, int *fd);
/* Returns the number of files that the job has got. */
size_t lent_files_list(const struct lent_file **ret);
/* Ends the streams, when the job has no process left. */
void lent_files_end(void);

/* True while output is under way that would keep the next copy from getting a file. */
bool lent_files_await_output(const struct job_copy *c, const struct streams *s);
/* Prepares the move or parking of a frozen job. Returns 0 or a negative errno. */
int lent_files_pack(const struct job_copy *c, struct streams *s, struct packer *p);
void lent_files_unpack(const struct job_copy *c, struct unpacker *u);
/* Returns the descriptors under which the job, or a child, is likely to have such files. */
struct lent_numbers lent_files_find_numbers(const Mosix__JobSpec *spec);

#endif
