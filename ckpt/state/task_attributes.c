/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and sets the attributes of the job's threads from outside, through system calls and /proc.
 * See task_attributes.h.
 */
#include "ckpt/state/task_attributes.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/ioprio.h>

#include "ckpt/process/tasks.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/system/proc.h"

#define CPUS_BYTES 512 /* affinity masks of up to 4096 CPUs */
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
	uint8_t all[CPUS_BYTES]; /* the affinity of an unrestricted process on this node */
};

static int get_affinity(pid_t tid, uint8_t *ret)
{
	long n = syscall(SYS_sched_getaffinity, tid, CPUS_BYTES, ret);

	if (n < 0)
		return -errno;
	memset(ret + n, 0, CPUS_BYTES - (size_t)n);
	return 0;
}

/* Returns the I/O priority that Linux reports for a thread that has never set one. */
static int default_ioprio(int nice)
{
	return IOPRIO_PRIO_VALUE(IOPRIO_CLASS_BE, (nice + 20) / 5);
}

static void save_priorities(pid_t tid, Worker__Thread *t)
{
	int nice, ioprio;

	errno = 0;
	nice = getpriority(PRIO_PROCESS, (id_t)tid);
	if (errno)
		return;
	t->has_nice = nice < 0;
	t->nice = nice;
	ioprio = (int)syscall(SYS_ioprio_get, IOPRIO_WHO_PROCESS, tid);
	t->has_ioprio = ioprio > 0 && IOPRIO_PRIO_CLASS(ioprio) != IOPRIO_CLASS_NONE &&
			ioprio != default_ioprio(nice);
	t->ioprio = (uint32_t)ioprio;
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
	uint8_t affinity[CPUS_BYTES];
	int r = get_affinity(tid, affinity);

	if (r < 0)
		return r == -ESRCH ? 0 : r;
	t.has_affinity = memcmp(affinity, s->all, CPUS_BYTES) != 0;
	t.affinity = (ProtobufCBinaryData){CPUS_BYTES, affinity};
	save_priorities(tid, &t);
	save_proc_settings(pid, tid, &t);
	if (!t.has_affinity && !t.has_nice && !t.has_ioprio && !t.has_timer_slack &&
	    !t.has_core_filter)
		return 0;
	t.has_tid = true;
	r = proc_ns_pid(tid, &t.tid);
	if (r == 0 && !MSG_APPEND(s->extra, threads, &t))
		return -ENOMEM;
	return r == -ESRCH ? 0 : r;
}

int attributes_save(const char *cgroup, Worker__Extra *extra)
{
	struct save s = {.extra = extra};
	int r;

	r = get_affinity(0, s.all);
	return r < 0 ? r : tasks_each_thread(cgroup, save_thread, &s);
}

/* ------------------------------------------------------------------ restore */

static const Worker__Thread *find_thread(const Worker__Extra *extra, pid_t inner)
{
	for (size_t i = 0; i < extra->n_threads; i++) {
		if (extra->threads[i]->tid == inner)
			return extra->threads[i];
	}
	return NULL;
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

static int restore_thread(void *arg, pid_t pid, pid_t tid)
{
	const Worker__Thread *t;
	pid_t inner;
	int r;

	r = proc_ns_pid(tid, &inner);
	if (r < 0)
		return r == -ESRCH ? 0 : r;
	t = find_thread(arg, inner);
	if (!t)
		return 0;
	/* EINVAL means that none of these CPUs exists here; the thread may then run anywhere. */
	if (t->has_affinity && t->affinity.len <= CPUS_BYTES &&
	    syscall(SYS_sched_setaffinity, tid, t->affinity.len, t->affinity.data) < 0 &&
	    errno != EINVAL && errno != ESRCH)
		return -errno;
	if (t->has_nice && setpriority(PRIO_PROCESS, (id_t)tid, t->nice) < 0 && errno != ESRCH)
		return -errno;
	if (t->has_ioprio && syscall(SYS_ioprio_set, IOPRIO_WHO_PROCESS, tid, (int)t->ioprio) < 0 &&
	    errno != ESRCH)
		return -errno;
	r = restore_proc_settings(tid, t);
	return r == -ESRCH || r == -ENOENT ? 0 : r;
}

int attributes_restore(const char *cgroup, const Worker__Extra *extra)
{
	return tasks_each_thread(cgroup, restore_thread, (void *)(uintptr_t)extra);
}
