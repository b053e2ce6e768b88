/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks for a barrier in mosix-mfs, for the jobs that it has marked; see closes.h. */
#include "daemon/copies/closes.h"

#include "common/mfs/job_marks.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"

bool copy_closes_must_wait(struct copy *c, bool has_read)
{
	if (has_read && !c->awaits_closes && job_mark_is_set(c->key.job, JOB_MARK_CLOSES))
		PUBLISH(c->d, await_closes, c);
	return c->awaits_closes;
}

void copy_closes_arrived(struct mosixd *d, uint64_t job, uint64_t gen)
{
	struct copy *c = copies_find(d, job, (uint32_t)gen);

	if (!c)
		return;
	c->awaits_closes = false;
	if (c->conn)
		conn_ask_again(c->conn);
}
