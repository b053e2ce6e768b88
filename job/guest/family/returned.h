/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Looks after an automatic child that has come home (doc/families.md). Balancing leaves it there
 * until it computes quietly, and nothing stands in the way of a move. The move checks that again
 * when the child is frozen. Meanwhile its processes leave it as they would leave a root.
 */
#ifndef MOSIX_JOB_GUEST_FAMILY_RETURNED_H
#define MOSIX_JOB_GUEST_FAMILY_RETURNED_H

#include "job/container/stdio_ends.h"
#include "job/guest/daemon_connection.h"

/* Call it before a restored copy runs. Does nothing unless that is an automatic child at home. */
void returned_begin(const struct job_copy *copy, struct daemon_connection *daemon,
		    const struct stdio *stdio);
/* Takes what each sample has found: see child_work_is_quiet(). */
void returned_note_sample(bool is_quiet);
void returned_report(Mosix__GuestStats *m);

#endif
