/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Looks after the user's standard output while the job writes that file itself. The job has opened
 * the file again, and so has an offset of its own. If that failed, it has a
 * pipe; the deputy learns of that only when output arrives.
 *
 * Callers that share our offset wait for us, and go on where the job has stopped. Until then their
 * open file appends, so that they cannot overwrite the job's output even if the deputy is killed.
 * A killed deputy holds its parent back until the job is dead (cli/run/deputy/hold_thread.h). But
 * "timeout -s KILL" kills itself too, and the job may overwrite what its caller then appends. So a
 * child of the deputy warns the user if that parent has died first.
 *
 * The functions accept NULL.
 */
#ifndef MOSIX_CLI_RUN_USER_OUTPUT_FILE_H
#define MOSIX_CLI_RUN_USER_OUTPUT_FILE_H

#include <sys/types.h>

struct output_file;

/*
 * Returns NULL if standard output is no file that the job may write at its own offset. A job that
 * @outlives_us, as the orphans of an automatic child do, gets no file that our callers share. If
 * the file @is_stderr too, the job would write over our messages, so they wait until its end.
 */
struct output_file *output_file_lend(bool outlives_us, bool is_stderr);
/* Closes the file if nobody needs its offset: /mfs answers a lone writer much faster. */
void output_file_let_go(struct output_file *f);
/* Call this before each write to standard output. Returns 0 or a negative errno. */
int output_file_prepare_write(struct output_file *f);
/* Notes where the ended job has stopped. */
void output_file_note_offset(struct output_file *f, off_t offset);
/*
 * Leaves the callers' open file where the job has stopped, and frees @f. Returns false if another
 * process has written meanwhile, in a place that the job may have overwritten.
 */
bool output_file_give_back(struct output_file *f);

#endif
