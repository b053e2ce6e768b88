/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides which copies have a log, and holds their messages; see change_logs.h. */
#include "daemon/copies/change_logs.h"

#include "common/change_log/file.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "daemon/base/mosixd.h"
#include "daemon/copies/copies_priv.h"

/* The tether does not see a job's own network, nor the sockets of a restored process. */
static bool may_have_log(const struct copy *c, const Mosix__JobSpec *spec)
{
	return spec->change_log && c->key.gen == 1 &&
	       c->state == MOSIX__GUEST_STATE__GUEST_STARTING &&
	       jobid_home(c->key.job) != c->d->config.self && spec->tethered && !spec->network &&
	       !spec->restore_file && !spec->checkpoint_every;
}

void copy_log_begin(struct copy *c, const Mosix__JobSpec *spec)
{
	/* mosix-mfs knows only the job of a process, and an earlier copy may not be gone yet. */
	struct change_log *earlier = c->log ? steal_ptr(c->log) : change_log_map(c->key.job);

	change_log_remove(earlier, c->key.job);
	change_log_unmap(earlier);
	if (!earlier && may_have_log(c, spec))
		c->log = change_log_create(c->key.job, spec->uid);
}

bool copy_log_must_wait(struct copy *c, bool has_read)
{
	if (!c->log)
		return false;
	if (has_read)
		c->log_mark = change_log_mark(c->log);
	c->log_is_behind = !change_log_has_reached(c->log, c->log_mark);
	return c->log_is_behind && !c->log->has_failed && !c->killed && !c->discarded;
}

bool copy_log_check_failed(struct copy *c)
{
	if (copy_log_failure(c) && !c->killed && !c->discarded)
		copy_kill(c);
	return c->log_is_behind;
}

const char *copy_log_failure(const struct copy *c)
{
	return c->log && c->log->has_failed ? c->log->failure : NULL;
}

void copies_check_logs(struct mosixd *d)
{
	for (struct copy *c = d->copies->table; c; c = c->hh.next)
		(void)copy_log_check_failed(c);
}
