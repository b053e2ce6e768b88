/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds a process by its PID in the job, and signals it for another job; see kill_orders.h. */
#include "job/guest/kill_orders.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/pidfd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "common/time_budget.h"

#define ASKERS_MAX 64
#define SEARCH_SHARE 10 /* searches take at most 1/SEARCH_SHARE of the guest's time */

/* The last signal that a job has sent here. It asks for no further one before it has the answer. */
struct sent {
	uint64_t asker, serial;
	uint32_t gen;
};

struct kill_orders {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	struct time_budget searches[2]; /* by Kill.forbidden: strangers must not starve the user */
	struct sent sent[ASKERS_MAX];   /* the newest first */
	size_t count;
};

static size_t find_asker(const struct kill_orders *k, uint64_t asker)
{
	size_t i = 0;

	while (i < k->count && k->sent[i].asker != asker)
		i++;
	return i;
}

static bool was_sent(const struct kill_orders *k, const Mosix__Kill *m)
{
	const struct sent *s = &k->sent[find_asker(k, m->asker)];

	return s < k->sent + k->count &&
	       (s->gen > m->asker_gen || (s->gen == m->asker_gen && s->serial >= m->serial));
}

static void note_sent(struct kill_orders *k, const Mosix__Kill *m)
{
	size_t i = MIN(find_asker(k, m->asker), ASKERS_MAX - 1);

	k->count = MAX(k->count, i + 1);
	for (; i; i--)
		k->sent[i] = k->sent[i - 1];
	k->sent[0] = (struct sent){m->asker, m->serial, m->asker_gen};
}

static bool has_pid(pid_t outer, ino_t namespace, uint32_t pid)
{
	pid_t inner;

	return proc_ns_pid(outer, &inner) == 0 && (uint32_t)inner == pid &&
	       tasks_namespace(outer, "pid") == namespace;
}

/* Returns a pidfd of the job's process @pid, -ESRCH, or another negative errno. */
static int open_process(const struct job_copy *c, uint32_t pid)
{
	const ino_t namespace = c->init ? tasks_namespace(c->init, "pid") : 0;
	_cleanup_free_ pid_t *pids = NULL;
	const int count = namespace ? tasks_list(c->cgroup, &pids) : 0;

	/* The placeholder has the PID of a process of home. */
	if (pid <= 1 || (pid == c->spec->parent_pid && job_copy_has_placeholder(c)))
		return -ESRCH;
	for (int i = 0; i < count; i++) {
		_cleanup_fd_ int fd = -1;

		if (!has_pid(pids[i], namespace, pid))
			continue;
		fd = pidfd_open(pids[i], 0);
		if (fd < 0)
			return -errno;
		/* The number may have gone to another process meanwhile. */
		return has_pid(pids[i], namespace, pid) ? steal_fd(&fd) : -ESRCH;
	}
	return count < 0 ? count : -ESRCH;
}

/* Returns what kill() is to return, or another negative errno if that is not known. */
static int carry_out(struct kill_orders *k, const Mosix__Kill *m)
{
	struct time_budget *budget = &k->searches[!!m->forbidden];
	const int64_t begin = clock_usec();
	_cleanup_fd_ int fd = -1;

	if (was_sent(k, m))
		return 0;
	if (time_budget_wait(budget))
		return -EAGAIN;
	fd = open_process(k->copy, m->pid);
	time_budget_spend(budget, clock_usec() - begin, SEARCH_SHARE);
	if (fd < 0 || m->forbidden)
		return fd < 0 ? fd : -EPERM;
	if (pidfd_send_signal(fd, (int)m->signal, NULL, 0) < 0)
		return -errno;
	if (m->signal)
		note_sent(k, m);
	return 0;
}

void kill_orders_take(struct kill_orders *k, Mosix__Kill *m)
{
	int r;

	/* A frozen copy may be about to die, and its state may be packed already. */
	if (!job_copy_is_running(k->copy) || m->signal >= NSIG)
		return;
	r = carry_out(k, m);
	if ((r != 0 && r != -ESRCH && r != -EPERM) || FAIL_POINT("guest/killed") < 0)
		return;
	m->has_error = true;
	m->error = (uint32_t)-r;
	daemon_send(k->daemon, MOSIX__MSG_TYPE__MSG_KILL_DONE, &m->base);
}

void kill_orders_pack(const struct kill_orders *k, struct packer *p)
{
	pack_u8(p, (uint8_t)k->count);
	for (size_t i = 0; i < k->count; i++) {
		pack_u64(p, k->sent[i].asker);
		pack_u64(p, k->sent[i].serial);
		pack_u32(p, k->sent[i].gen);
	}
}

void kill_orders_unpack(struct kill_orders *k, struct unpacker *u)
{
	const size_t count = u->len ? unpack_u8(u) : 0;

	for (k->count = 0; k->count < MIN(count, ASKERS_MAX); k->count++) {
		k->sent[k->count].asker = unpack_u64(u);
		k->sent[k->count].serial = unpack_u64(u);
		k->sent[k->count].gen = unpack_u32(u);
	}
}

struct kill_orders *kill_orders_new(const struct job_copy *copy, struct daemon_connection *daemon)
{
	struct kill_orders *k = malloc(sizeof(*k));

	if (k)
		*k = (struct kill_orders){.copy = copy, .daemon = daemon};
	return k;
}
