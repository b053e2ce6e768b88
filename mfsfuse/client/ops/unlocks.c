/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Waits for the guest in a thread for each unlock, so that no job holds up another. */
#include "mfsfuse/client/ops/unlocks.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/mfs/job_marks.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/base/workers.h"

#define SILENCE_MS 15000 /* after which the guest counts as hung */
#define THREADS_MAX 1024 /* for each user */

struct unlock {
	struct task task;
	int guest;
	uint64_t context;
	void (*go_on)(void *arg);
	void *arg;
};

static struct workers waiters;

static void await_guest(struct task *task)
{
	_cleanup_free_ struct unlock *u = (struct unlock *)task;
	char byte;

	while (fd_poll(u->guest, POLLIN, SILENCE_MS) > 0 && read(u->guest, &byte, 1) > 0)
		;
	close(u->guest);
	request_adopt(u->context);
	u->go_on(u->arg);
}

void unlock_after_output(pid_t pid, uid_t uid, void (*go_on)(void *arg), void *arg)
{
	const uint64_t job = TEST_NUMBER("mfs/output-order", 1) ? caller_job(pid) : 0;
	const int guest = job ? job_mark_connect(job, JOB_MARK_OUTPUT) : -1;
	struct unlock *u = guest >= 0 ? malloc(sizeof(*u)) : NULL;

	if (!u) {
		fd_close(guest);
		go_on(arg);
		return;
	}
	*u = (struct unlock){.task.run = await_guest,
			     .guest = guest,
			     .context = request_context(),
			     .go_on = go_on,
			     .arg = arg};
	if (workers_add(&waiters, uid, &u->task, THREADS_MAX) < 0)
		log_warn("Cannot start a thread, so an unlock waits for the next one");
}
