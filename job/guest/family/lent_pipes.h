/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A child that comes home gets each pipe that it shares with other readers itself, in place of the
 * stream on demand (job/guest/tether/shared_input.h). The stream stays idle, and serves again if
 * the child leaves. It ends soon after the child has closed the pipe.
 */
#ifndef MOSIX_JOB_GUEST_FAMILY_LENT_PIPES_H
#define MOSIX_JOB_GUEST_FAMILY_LENT_PIPES_H

#include "job/guest/streams.h"

/*
 * Replaces *@fd, the job's end of a pipe, with the pipe of the process @deputy. Returns the stream,
 * or LINK_CONTROL if it stays as it is.
 */
unsigned int lent_pipes_replace(const struct job_copy *c, struct streams *s, pid_t deputy, int *fd);
void lent_pipes_stop(void);

#endif
