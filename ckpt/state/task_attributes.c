/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and sets the attributes of the job's threads from outside, through system calls and /proc.
 * See task_attributes.h.
 */
#include "ckpt/state/task_attributes.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "ckpt/state/pins.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/system/scheduling.h"

#define PINS_LOCK CONF_RUN "/pins.lock"
#define PINS_LOCK_MS 200
#define LINE_START_BYTES 32 /* hold two addresses, or one and the name of a NUMA policy */
#define WALKED_BYTES_MAX (64u << 20)
#define DEFAULT_TIMER_SLACK 50000
#define DEFAULT_CORE_FILTER 0x33

static int write_number(pid_t tid, const char *name, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof(text), "%lu", value);
	return file_write_at(AT_FDCWD, proc_path(tid, "%s", name).s, text);
}

/* ------------------------------------------------------------------ save */

struct save {
	Worker__Extra *extra;
	struct cpu_mask cpus;        /* of init */
	char numa[LINE_START_BYTES]; /* likewise */
};

static void read_first_line(pid_t pid, const char *name, char ret[LINE_START_BYTES])
{
	_cleanup_fd_ int fd = proc_open(pid, name);
	const ssize_t len = fd < 0 ? 0 : read(fd, ret, LINE_START_BYTES - 1);

	ret[len > 0 ? len : 0] = '\0';
}

/*
 * Gets the policy of the first mapping, or "". The kernel walks the page tables of each mapping
 * that it shows, so this leaves out the others, and a large one.
 */
static void read_numa_policy(pid_t pid, char ret[LINE_START_BYTES])
{
	char line[LINE_START_BYTES];
	const char *policy;

	ret[0] = '\0';
	read_first_line(pid, "maps", line);
	if (number_after(line, "-", 16) - number_after(line, "", 16) > WALKED_BYTES_MAX)
		return;
	read_first_line(pid, "numa_maps", line);
	policy = line + strcspn(line, " ");
	policy += *policy == ' ';
	snprintf(ret, LINE_START_BYTES, "%.*s", (int)strcspn(policy, " :\n"), policy);
}

static bool has_own_numa_policy(const struct save *s, pid_t pid)
{
	char policy[LINE_START_BYTES];

	read_numa_policy(pid, policy);
	return *policy && *s->numa && strcmp(policy, s->numa) != 0;
}

static void save_priorities(pid_t tid, Worker__Thread *t)
{
	Mosix__Scheduling now = MOSIX__SCHEDULING__INIT;
	int nice;

	errno = 0;
	nice = getpriority(PRIO_PROCESS, (id_t)tid);
	if (errno || scheduling_read(tid, &now) < 0)
		return;
	t->has_nice = nice < 0;
	t->nice = nice;
	t->has_ioprio = now.has_ioprio;
	t->ioprio = now.ioprio;
}

static void save_proc_settings(pid_t pid, pid_t tid, Worker__Thread *t)
{
	uint64_t value;

	if (file_read_number(AT_FDCWD, proc_path(tid, "timerslack_ns").s, 10, &value) == 0) {
		t->has_timer_slack = value != DEFAULT_TIMER_SLACK;
		t->timer_slack = value;
	}
	if (pid == tid &&
	    file_read_number(AT_FDCWD, proc_path(tid, "coredump_filter").s, 16, &value) == 0) {
		t->has_core_filter = value != DEFAULT_CORE_FILTER;
		t->core_filter = (uint32_t)value;
	}
}

static int save_thread(void *arg, pid_t pid, pid_t tid)
{
	Worker__Thread t = WORKER__THREAD__INIT;
	const struct save *s = arg;
	struct cpu_mask cpus;
	int r = cpu_mask_get(tid, &cpus);

	if (r < 0)
		return r == -ESRCH ? 0 : r;
	t.has_affinity = !cpu_mask_covers(&cpus, &s->cpus);
	t.affinity = (ProtobufCBinaryData){cpu_mask_size(&cpus), cpus.bytes};
	t.has_memory_policy = t.memory_policy = pid == tid && has_own_numa_policy(s, pid);
	save_priorities(tid, &t);
	save_proc_settings(pid, tid, &t);
	if (!t.has_affinity && !t.has_nice && !t.has_ioprio && !t.has_timer_slack &&
	    !t.has_core_filter && !t.has_memory_policy)
		return 0;
	t.has_tid = true;
	r = proc_ns_pid(tid, &t.tid);
	if (r == 0 && !MSG_APPEND(s->extra, threads, &t))
		return -ENOMEM;
	return r == -ESRCH ? 0 : r;
}

int attributes_save(const char *cgroup, pid_t init, Worker__Extra *extra)
{
	struct save s = {.extra = extra};
	int r;

	read_numa_policy(init, s.numa);
	r = cpu_mask_get(init, &s.cpus);
	return r < 0 ? r : tasks_each_thread(cgroup, save_thread, &s);
}

/* ------------------------------------------------------------------ restore */

struct restore {
	const Worker__Extra *extra;
	const Worker__Restore *cmd;
	Mosix__Scheduling caller;
	struct cpu_mask cpus;  /* of the job on this node */
	struct cpu_mask *pins; /* for each of extra->threads, empty if it is not pinned; or NULL */
	unsigned int losses;   /* enum scheduling_loss */
};

static ssize_t find_thread(const Worker__Extra *extra, pid_t inner)
{
	for (size_t i = 0; i < extra->n_threads; i++) {
		if (extra->threads[i]->tid == inner)
			return (ssize_t)i;
	}
	return -1;
}

static int restore_proc_settings(pid_t tid, const Worker__Thread *t)
{
	int r = 0;

	if (t->has_timer_slack)
		r = write_number(tid, "timerslack_ns", t->timer_slack);
	if (r == 0 && t->has_core_filter)
		r = write_number(tid, "coredump_filter", t->core_filter);
	return r;
}

/* Two jobs that arrive at once must not choose the same CPUs. A stuck worker only delays others. */
static int lock_pins(void)
{
	const int fd = open(PINS_LOCK, O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

	for (int i = 0; fd >= 0 && i < PINS_LOCK_MS && flock(fd, LOCK_EX | LOCK_NB) < 0; i++)
		usleep(1000);
	return fd;
}

/* Fills in r->pins, unless this node has too few CPUs. */
static int translate_pins(struct restore *r)
{
	const Worker__Extra *extra = r->extra;
	_cleanup_free_ struct cpu_mask *pins = calloc(extra->n_threads, sizeof(*pins));
	_cleanup_free_ struct cpu_topology *topology = malloc(sizeof(*topology));
	_cleanup_free_ struct pins_load *load = calloc(1, sizeof(*load));
	int result;

	if (!pins || !topology || !load)
		return -ENOMEM;
	for (size_t i = 0; i < extra->n_threads; i++)
		pins[i] = cpu_mask_from_bytes(extra->threads[i]->affinity.data,
					      extra->threads[i]->affinity.len);
	cpu_topology_read(topology, CPU_TOPOLOGY_DIR, &r->cpus);
	pins_load_scan(load);
	result = pins_translate(pins, extra->n_threads, topology, load);
	if (result == 0)
		r->pins = steal_ptr(pins);
	return result == -ENOSPC ? 0 : result;
}

/* @saved is the thread's index in the extra state, or -1. */
static int restore_cpus(const struct restore *r, pid_t tid, ssize_t saved)
{
	int result = 0;

	if (saved >= 0 && r->pins && cpu_mask_size(&r->pins[saved]))
		result = cpu_mask_set(tid, &r->pins[saved]);
	else if (r->cmd->at_home && r->caller.taskset.len)
		result = cpu_mask_set(tid, &r->cpus);
	return result == -EINVAL ? 0 : result; /* the CPUs have just gone offline */
}

static int restore_saved(struct restore *r, pid_t tid, const Worker__Thread *t)
{
	int result = 0;

	if (t->has_nice && setpriority(PRIO_PROCESS, (id_t)tid, t->nice) < 0)
		return -errno;
	if (scheduling_is_real_time_io(t->ioprio) && !r->cmd->at_home)
		r->losses |= SCHEDULING_LOST_AWAY;
	else if (t->has_ioprio)
		result = scheduling_set_ioprio(tid, t->ioprio);
	return result < 0 ? result : restore_proc_settings(tid, t);
}

/* criu has set a real-time policy only if the job's RLIMIT_RTPRIO allows it. */
static int restore_real_time(struct restore *r, pid_t tid, pid_t inner)
{
	const int policy = r->cmd->at_home ? SCHED_OTHER : sched_getscheduler(tid);

	if (policy > 0 && scheduling_is_real_time((uint32_t)policy)) {
		r->losses |= SCHEDULING_LOST_AWAY;
		return scheduling_set_policy(tid, SCHED_OTHER, 0);
	}
	if (!scheduling_is_real_time(r->caller.policy) &&
	    !scheduling_is_real_time_io(r->caller.ioprio))
		return 0;
	if (!r->cmd->at_home)
		r->losses |= SCHEDULING_LOST_AWAY;
	else if (inner != 1 && (uint32_t)inner != r->cmd->placeholder)
		r->losses |= scheduling_regain_real_time(tid, &r->caller);
	return 0;
}

static int restore_thread(void *arg, pid_t pid, pid_t tid)
{
	struct restore *r = arg;
	ssize_t saved;
	pid_t inner;
	int result = proc_ns_pid(tid, &inner);

	if (result < 0)
		return result == -ESRCH ? 0 : result;
	saved = find_thread(r->extra, inner);
	result = restore_cpus(r, tid, saved);
	if (result == 0 && saved >= 0)
		result = restore_saved(r, tid, r->extra->threads[saved]);
	if (result == 0)
		result = restore_real_time(r, tid, inner);
	return result == -ESRCH || result == -ENOENT ? 0 : result;
}

static int is_real_time(void *arg, pid_t pid, pid_t tid)
{
	const int policy = sched_getscheduler(tid);

	return policy > 0 && scheduling_is_real_time((uint32_t)policy);
}

static int restore_threads(const char *cgroup, struct restore *r, bool has_pins)
{
	_cleanup_fd_ int lock = has_pins ? lock_pins() : -1;
	const int result = has_pins ? translate_pins(r) : 0;

	if (result < 0)
		return result;
	/* Most jobs need nothing, and reading each thread's number would lengthen the downtime. */
	if (!r->extra->n_threads && !r->caller.taskset.len && !r->caller.policy &&
	    !r->caller.ioprio && tasks_each_thread(cgroup, is_real_time, NULL) == 0)
		return 0;
	return tasks_each_thread(cgroup, restore_thread, r);
}

int attributes_restore(const char *cgroup, const Worker__Extra *extra, const Worker__Restore *cmd,
		       int (*warn)(void *arg, const char *text), void *arg)
{
	struct restore r = {.extra = extra, .cmd = cmd, .caller = MOSIX__SCHEDULING__INIT};
	bool has_pins = false, had_numa_policy = false;
	int result;

	r.caller.policy = cmd->policy;
	r.caller.priority = cmd->priority;
	r.caller.ioprio = cmd->ioprio;
	r.caller.taskset = cmd->taskset;
	r.losses = scheduling_cpus(&r.caller, cmd->at_home, &r.cpus);
	for (size_t i = 0; i < extra->n_threads; i++) {
		has_pins |= extra->threads[i]->has_affinity;
		had_numa_policy |= extra->threads[i]->memory_policy;
	}
	result = restore_threads(cgroup, &r, has_pins);
	if (result == 0 && has_pins && !r.pins)
		result = warn(arg, "the job's threads are no longer pinned to CPUs, because it has "
				   "too few here to keep them apart");
	if (result == 0 && had_numa_policy)
		result = warn(arg, "the job has lost its NUMA policy (numactl, set_mempolicy), so "
				   "Linux places its memory; mosix-run -L keeps a job on its node");
	while (result == 0 && r.losses)
		result = warn(arg, scheduling_take_loss(&r.losses));
	free(r.pins);
	return result;
}
