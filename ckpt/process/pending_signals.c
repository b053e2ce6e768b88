/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the pending signals of threads from /proc, and sends signals; see pending_signals.h. */
#include "ckpt/process/pending_signals.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

#define ODD_FACTOR UINT64_C(0x9e3779b97f4a7c15)

struct pending_masks pending_signals_of(pid_t tid)
{
	_cleanup_free_ char *status = NULL;

	if (proc_read(tid, "status", &status) < 0)
		return (struct pending_masks){0};
	return (struct pending_masks){number_after(status, "\nSigPnd:", 16),
				      number_after(status, "\nShdPnd:", 16)};
}

bool pending_signals_have_kill(pid_t tid)
{
	return pending_signals_of(tid).of_thread >> (SIGKILL - 1) & 1;
}

static int digest_thread(void *arg, pid_t pid, pid_t tid)
{
	const struct pending_masks pending = pending_signals_of(tid);
	const uint64_t words[] = {(uint64_t)tid, pending.of_thread, pending.of_process};
	uint64_t *digest = arg;

	for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
		*digest = (*digest ^ words[i]) * ODD_FACTOR;
		*digest ^= *digest >> 32;
	}
	return 0;
}

uint64_t pending_signals_digest(const char *cgroup)
{
	uint64_t digest = 0;

	(void)tasks_each_thread(cgroup, digest_thread, &digest);
	return digest;
}

void pending_signals_done(struct pending_signals *s)
{
	free(s->list);
	*s = (struct pending_signals){0};
}

struct sending {
	const struct pending_signals *signals;
	int pidfd;
};

static int send_to_thread(void *arg, pid_t pid, pid_t tid)
{
	const struct sending *sending = arg;
	pid_t inner;

	if (proc_ns_pid(tid, &inner) < 0 || inner == 1)
		return 0;
	for (size_t i = 0; i < sending->signals->count; i++) {
		const struct pending_signal *s = &sending->signals->list[i];
		siginfo_t si = {.si_signo = s->number, .si_code = SI_QUEUE};

		if (s->tid != inner)
			continue;
		si.si_ptr = (void *)(uintptr_t)s->value;
		if (s->code == SI_TKILL)
			(void)tgkill(pid, tid, s->number);
		else
			(void)pidfd_send_signal(sending->pidfd, s->number,
						s->code == SI_QUEUE ? &si : NULL, 0);
	}
	return 0;
}

void pending_signals_send(const struct pending_signals *s, pid_t pid)
{
	_cleanup_fd_ int pidfd = s->count ? pidfd_open(pid, 0) : -1;

	if (pidfd >= 0)
		(void)tasks_each_thread_of(pid, send_to_thread, &(struct sending){s, pidfd});
}
