/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Kills a user's jobs so that none leaves a retry, a recovery or an --on-end command behind. */
#include "daemon/api/end_user.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "daemon/accounts/accounts.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/home/signals.h"
#include "daemon/home/user_settings.h"
#include "daemon/queue/commands.h"

static void end_job(struct job *j)
{
	free(steal_ptr(j->spec->on_end));
	if (j->spec->queue)
		j->spec->queue->retries = j->spec->queue->tries;
	if (job_is_frozen(j, LIFE_FROZEN_BY_USER))
		(void)job_freeze(j, false, NULL);
	if (job_signal(j, SIGKILL, NULL) < 0)
		job_kill(j, "root has ended all jobs of its user");
}

void end_user_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m)
{
	Mosix__Reply reply = MOSIX__REPLY__INIT;
	struct job *j, *next;

	if (who->uid) {
		request_fail_not_root(d, who);
		return;
	}
	if (!m->has_value) {
		request_fail(d, who, EINVAL, "no user was given");
		return;
	}
	reply.has_left = true;
	reply.left = queue_end_user(d, m->value);
	accounts_drop_commands(m->value);
	for (j = jobs_first(d); j; j = next) {
		next = j->hh.next;
		if (j->spec->uid != m->value || job_has_result(j))
			continue;
		reply.left += !j->spec->automatic;
		if (!j->life.is_killed || j->spec->on_end)
			end_job(j);
	}
	request_answer(d, who, &reply);
}
