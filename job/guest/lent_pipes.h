/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * At home a job gets the deputy's own pipe in place of each stream that would not be exact:
 *
 * - Each output, because the job changes files in the kernel there, and nothing could keep its
 *   relayed output ahead of that (output_barrier.h).
 * - A child's input that it shares with other readers (tether/shared_input.h), when it comes home.
 *
 * The stream stays idle, and takes the pipe's name, so a move or checkpoint carries it as usual. It
 * ends soon after the job has closed the pipe, and the deputy then closes its descriptor too.
 *
 * The job gets a new open file of an anonymous pipe, so the user must be able to open that. It gets
 * a named one as a lent file (lent_files.h), and only at its start: several open files of a
 * running job would become one, and share their flags.
 */
#ifndef MOSIX_JOB_GUEST_LENT_PIPES_H
#define MOSIX_JOB_GUEST_LENT_PIPES_H

#include "job/guest/streams.h"

/* Borrows all three. Call lent_pipes_note_close() whenever @inotify has reported IN_CLOSE. */
void lent_pipes_prepare(const struct job_copy *c, struct streams *s, int inotify);
void lent_pipes_note_close(void);

/*
 * These replace *@fd, the job's end of a pipe, if they can. Call the first for all ends before
 * the second. It returns the stream, or LINK_CONTROL if *@fd stays.
 * An output stays if some of it is still under way. The second also lends files (lent_files.h), and
 * returns true for those.
 */
unsigned int lent_pipes_replace_input(int *fd);
bool lent_pipes_replace_output(int *fd, bool is_start);
/* Makes each stream's pipe as large as the lent one. Call it before streams_pack(). */
void lent_pipes_copy_sizes(void);
/* Ends the streams, when the job has no process left. */
void lent_pipes_end(void);

#endif
