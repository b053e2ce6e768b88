/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Waits for the guest in a thread for each unlock, so that no job holds up another. */
#include "mfsfuse/client/ops/unlocks.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/mfs/job_marks.h"
#include "common/scope_lock.h"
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

/* These are never freed, because their threads end in their own time. */
struct user {
	uid_t uid;
	struct workers waiters;
	struct user *next;
};

static struct workers *get_waiters(uid_t uid)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the list */
	static struct user *users;
	struct user *u;

	LOCK_SCOPE(&lock);
	LL_SEARCH_SCALAR(users, u, uid, uid);
	if (!u && (u = calloc(1, sizeof(*u)))) {
		u->uid = uid;
		workers_init(&u->waiters);
		LL_PREPEND(users, u);
	}
	return u ? &u->waiters : NULL;
}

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
	struct workers *waiters = guest >= 0 ? get_waiters(uid) : NULL;
	struct unlock *u = waiters ? malloc(sizeof(*u)) : NULL;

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
	if (workers_add(waiters, &u->task, THREADS_MAX) < 0)
		log_warn("Cannot start a thread, so an unlock waits for the next one");
}
