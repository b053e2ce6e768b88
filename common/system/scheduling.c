/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and sets the scheduling of other processes; see scheduling.h. */
#include "common/system/scheduling.h"

#include <errno.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/ioprio.h>

static uint32_t bare_policy(uint32_t policy)
{
	return policy & ~(uint32_t)SCHED_RESET_ON_FORK;
}

bool scheduling_is_real_time(uint32_t policy)
{
	return bare_policy(policy) == SCHED_FIFO || bare_policy(policy) == SCHED_RR;
}

bool scheduling_is_real_time_io(uint32_t ioprio)
{
	return IOPRIO_PRIO_CLASS(ioprio) == IOPRIO_CLASS_RT;
}

int scheduling_read(pid_t tid, Mosix__Scheduling *ret)
{
	const int policy = sched_getscheduler(tid);
	const long ioprio = policy < 0 ? -1 : syscall(SYS_ioprio_get, IOPRIO_WHO_PROCESS, tid);
	struct sched_param param;

	if (ioprio < 0 || sched_getparam(tid, &param) < 0)
		return -errno;
	ret->policy = (uint32_t)policy;
	ret->priority = (uint32_t)param.sched_priority;
	ret->ioprio = IOPRIO_PRIO_CLASS(ioprio) == IOPRIO_CLASS_NONE ? 0 : (uint32_t)ioprio;
	ret->has_policy = bare_policy(ret->policy) != SCHED_OTHER;
	ret->has_priority = ret->priority != 0;
	ret->has_ioprio = ret->ioprio != 0;
	return 0;
}

bool scheduling_has_real_time(pid_t tid)
{
	Mosix__Scheduling s = MOSIX__SCHEDULING__INIT;

	return scheduling_read(tid, &s) == 0 &&
	       (scheduling_is_real_time(s.policy) || scheduling_is_real_time_io(s.ioprio));
}

int scheduling_set_policy(pid_t tid, uint32_t policy, uint32_t priority)
{
	const struct sched_param param = {.sched_priority = (int)priority};

	return sched_setscheduler(tid, (int)policy, &param) < 0 ? -errno : 0;
}

void scheduling_leave_real_time(pid_t tid)
{
	if (scheduling_is_real_time((uint32_t)sched_getscheduler(tid)))
		(void)scheduling_set_policy(tid, SCHED_OTHER, 0);
}

int scheduling_set_ioprio(pid_t tid, uint32_t ioprio)
{
	return syscall(SYS_ioprio_set, IOPRIO_WHO_PROCESS, tid, ioprio) < 0 ? -errno : 0;
}

const char *scheduling_take_loss(unsigned int *losses)
{
	const unsigned int lowest = *losses & -*losses;

	*losses -= lowest;
	switch (lowest) {
	case SCHEDULING_LOST_AWAY:
		return "the job has no real-time priority (chrt, ionice) while it is away from "
		       "home; "
		       "mosix-run -h keeps a job there";
	case SCHEDULING_LOST_POLICY:
		return "the job cannot have the scheduling policy of its caller (chrt), so it runs "
		       "with the normal one";
	case SCHEDULING_LOST_IOPRIO:
		return "the job cannot have the I/O class of its caller (ionice), so it runs with "
		       "the normal one";
	default:
		return "the job does not have exactly the CPUs of its caller (taskset), because "
		       "mosixd may not use all of them";
	}
}

unsigned int scheduling_cpus(const Mosix__Scheduling *s, bool at_home, struct cpu_mask *ret)
{
	struct cpu_mask taskset, both;

	(void)cpu_mask_get(0, ret);
	if (!s || !s->taskset.len || !at_home)
		return 0;
	taskset = cpu_mask_from_bytes(s->taskset.data, s->taskset.len);
	if (cpu_mask_covers(&taskset, ret))
		return 0;
	both = cpu_mask_and(&taskset, ret);
	if (cpu_mask_size(&both))
		*ret = both;
	return cpu_mask_covers(&both, &taskset) ? 0 : SCHEDULING_LOST_CPUS;
}

static unsigned int apply_policy(pid_t pid, const Mosix__Scheduling *s, bool at_home)
{
	const uint32_t policy = bare_policy(s->policy);

	if (policy == SCHED_OTHER)
		return 0;
	if (scheduling_is_real_time(policy) && !at_home)
		return SCHEDULING_LOST_AWAY;
	/* With that flag, a caller may not hand real time on; it could start any number of jobs. */
	if (scheduling_is_real_time(policy) ? s->policy != policy
					    : policy != SCHED_BATCH && policy != SCHED_IDLE)
		return SCHEDULING_LOST_POLICY;
	return scheduling_set_policy(pid, policy, s->priority) < 0 ? SCHEDULING_LOST_POLICY : 0;
}

static unsigned int apply_ioprio(pid_t pid, const Mosix__Scheduling *s, bool at_home)
{
	if (scheduling_is_real_time_io(s->ioprio) && !at_home)
		return SCHEDULING_LOST_AWAY;
	return s->ioprio && scheduling_set_ioprio(pid, s->ioprio) < 0 ? SCHEDULING_LOST_IOPRIO : 0;
}

unsigned int scheduling_apply(pid_t pid, const Mosix__Scheduling *s, bool at_home)
{
	unsigned int losses = 0;
	struct cpu_mask cpus;

	if (!s)
		return 0;
	if (s->taskset.len && at_home) {
		losses = scheduling_cpus(s, at_home, &cpus);
		if (cpu_mask_set(pid, &cpus) < 0)
			losses = SCHEDULING_LOST_CPUS;
	}
	return losses | apply_ioprio(pid, s, at_home) | apply_policy(pid, s, at_home);
}

unsigned int scheduling_regain_real_time(pid_t tid, const Mosix__Scheduling *s)
{
	Mosix__Scheduling now = MOSIX__SCHEDULING__INIT;
	unsigned int losses = 0;

	if (scheduling_read(tid, &now) < 0)
		return 0;
	if (scheduling_is_real_time(s->policy) && !now.has_policy)
		losses |= apply_policy(tid, s, true);
	if (scheduling_is_real_time_io(s->ioprio) && !now.has_ioprio)
		losses |= apply_ioprio(tid, s, true);
	return losses;
}
