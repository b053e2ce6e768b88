/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Translates sets of CPUs for the job, in the judge; see affinity_calls.h. */
#include "job/guest/tether/affinity_calls.h"

#include <errno.h>
#include <sys/param.h>
#include <sys/syscall.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "common/system/scheduling.h"
#include "job/cpus/seen_cpus.h"

struct search {
	pid_t inner;
	ino_t namespace;
};

static int match_thread(void *arg, pid_t pid, pid_t tid)
{
	const struct search *s = arg;
	pid_t inner;

	if (proc_ns_pid(tid, &inner) < 0 || inner != s->inner)
		return 0;
	return tasks_namespace(tid, "pid") == s->namespace ? tid : 0;
}

/* Returns the thread that the call names, or 0 or less. */
static pid_t find_target(const struct job_copy *c, const struct held_call *call)
{
	struct search s = {(pid_t)call->args[0], tasks_namespace(call->tid, "pid")};

	if (!s.inner || match_thread(&s, 0, call->tid))
		return call->tid;
	return tasks_each_thread(c->cgroup, match_thread, &s);
}

static int is_caller(void *call, pid_t pid, pid_t tid)
{
	return tid == ((const struct held_call *)call)->tid;
}

/* A sandbox in the job may have its own PID namespace. */
static int open_memory(const struct job_copy *c, const struct held_call *call)
{
	const ino_t own = tasks_namespace(call->tid, "pid");

	if (own != tasks_namespace(c->init, "pid") &&
	    tasks_each_thread(c->cgroup, is_caller, (void *)call) <= 0)
		return -1;
	return held_call_open_memory(call, own);
}

/* @set is a part of @from. If @to has fewer CPUs, they count round. */
static struct cpu_mask translate(const struct cpu_mask *set, const struct cpu_mask *from,
				 const struct cpu_mask *to)
{
	unsigned int twin = cpu_mask_next(to, 0);
	struct cpu_mask result = {0};

	if (cpu_mask_covers(set, from) || twin == CPU_MASK_BITS)
		return *to;
	CPU_MASK_EACH (cpu, from) {
		if (cpu_mask_has(set, cpu))
			cpu_mask_add(&result, twin);
		twin = cpu_mask_next(to, twin + 1);
		if (twin == CPU_MASK_BITS)
			twin = cpu_mask_next(to, 0);
	}
	return result;
}

struct request {
	const struct held_call *call;
	pid_t target;
	size_t room, size;          /* of the caller's set, and of the kernel's as it sees it */
	struct cpu_mask seen, here; /* all that the job may use */
};

/* Fills all the room, because libnuma makes its sets for this node's files no larger. */
static bool get_set(const struct job_copy *c, const struct request *q, int *ret)
{
	const size_t size = MIN(q->room, sizeof(struct cpu_mask));
	_cleanup_fd_ int memory = -1;
	struct cpu_mask set;

	*ret = q->room < q->size || q->room % sizeof(long) ? -EINVAL
							   : cpu_mask_get(q->target, &set);
	if (*ret != 0)
		return true;
	set = translate(&set, &q->here, &q->seen);
	memory = open_memory(c, q->call);
	if (memory < 0)
		return false;
	*ret = fd_pwrite_full(memory, &set, size, q->call->args[2]) < 0 ? -EFAULT : (int)size;
	return true;
}

static bool change_set(const struct job_copy *c, const struct request *q, int *ret)
{
	const struct cpu_mask online = seen_cpus_mask(c->spec->seen_cpus->online);
	struct cpu_mask wanted = {0}, set, read_back;

	*ret = -EFAULT;
	if (!held_call_read(q->call, q->call->args[2], &wanted, MIN(q->room, q->size)))
		return true;
	wanted = cpu_mask_and(&wanted, &online);
	*ret = -EINVAL;
	if (!cpu_mask_size(&wanted))
		return true;
	set = translate(&wanted, &q->seen, &q->here);
	read_back = translate(&set, &q->here, &q->seen);
	*ret = 0;
	if (!cpu_mask_is_equal(&read_back, &wanted) && c->spec->seen_cpus->are_homes &&
	    !job_copy_is_at_home(c))
		return false;
	return cpu_mask_set(q->target, &set) == 0;
}

bool affinity_call_make(const struct job_copy *c, const struct held_call *call, int *ret)
{
	const Mosix__SeenCpus *seen = c->spec->seen_cpus;
	struct request q = {
		.call = call,
		.target = find_target(c, call),
		.room = (uint32_t)call->args[1],
		.size = roundup(MIN(seen->possible.len, sizeof(q.seen)), sizeof(long)),
		.seen = seen_cpus_mask(seen->allowed),
	};

	*ret = -ESRCH;
	if (q.target <= 0)
		return q.target == 0;
	(void)scheduling_cpus(c->spec->scheduling, job_copy_is_at_home(c), &q.here);
	return call->number == SYS_sched_getaffinity ? get_set(c, &q, ret) : change_set(c, &q, ret);
}
