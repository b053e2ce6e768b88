/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sets the resource limits and the nice value of a new job, for spec.c. The job gets at most what
 * the caller has, unless the caller is root, and inherits every value that the request leaves out.
 * Its scheduling policy and I/O class come only from the kernel.
 */
#include "daemon/home/start/caller_limits.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/system/proc.h"
#include "common/system/scheduling.h"
#include "daemon/base/clients.h"
#include "daemon/base/process.h"

static bool is_limited(const Mosix__JobSpec *s, uint32_t resource)
{
	for (size_t i = 0; i < s->n_rlimits; i++) {
		if (s->rlimits[i]->resource == resource)
			return true;
	}
	return false;
}

static int add_limit(Mosix__JobSpec *s, uint32_t resource, const struct rlimit *own)
{
	Mosix__Rlimit *l;

	if (ARRAY_RESERVE(s->rlimits, ARRAY_NO_CAPACITY, s->n_rlimits + 1) < 0)
		return -ENOMEM;
	l = malloc(sizeof(*l));
	if (!l)
		return -ENOMEM;
	mosix__rlimit__init(l);
	l->has_resource = l->has_soft = l->has_hard = true;
	l->resource = resource;
	l->soft = own->rlim_cur;
	l->hard = own->rlim_max;
	s->rlimits[s->n_rlimits++] = l;
	return 0;
}

static int check_limit(const struct client *c, Mosix__Rlimit *l, const struct rlimit *own,
		       struct err *e)
{
	if (l->resource >= RLIM_NLIMITS || l->soft > l->hard)
		return err_set(e, -EINVAL, "Resource limit %u is out of range", l->resource);
	if (c->uid == 0)
		return 0;
	if (l->hard > own[l->resource].rlim_max)
		l->hard = own[l->resource].rlim_max;
	if (l->soft > l->hard)
		l->soft = l->hard;
	return 0;
}

static int read_limits(const struct client *c, struct rlimit ret[RLIM_NLIMITS])
{
	if (!c->caller)
		return proc_limits(c->process.pid, ret);
	for (size_t i = 0; i < RLIM_NLIMITS; i++)
		ret[i] = (struct rlimit){c->caller->rlimits[i]->soft, c->caller->rlimits[i]->hard};
	return 0;
}

static int read_nice(const struct client *c, int *ret)
{
	errno = 0;
	*ret = c->caller ? c->caller->nice : getpriority(PRIO_PROCESS, (id_t)c->process.pid);
	return -errno;
}

static int set_limits(const struct client *c, Mosix__JobSpec *s, struct err *e)
{
	struct rlimit own[RLIM_NLIMITS];
	int r;

	if (s->n_rlimits > RLIM_NLIMITS)
		return err_set(e, -EINVAL, "Too many resource limits");
	r = read_limits(c, own);
	if (r < 0)
		return err_sys(e, r, "Cannot read the caller's resource limits");
	for (size_t i = 0; r == 0 && i < s->n_rlimits; i++)
		r = check_limit(c, s->rlimits[i], own, e);
	for (uint32_t i = 0; r == 0 && i < RLIM_NLIMITS; i++) {
		if (!is_limited(s, i))
			r = add_limit(s, i, &own[i]);
	}
	return r;
}

static int set_nice(const struct client *c, Mosix__JobSpec *s, struct err *e)
{
	int own;

	if (c->uid == 0 && s->has_nice)
		return 0;
	if (read_nice(c, &own) < 0)
		return err_sys(e, -errno, "Cannot read the caller's nice value");
	if (!s->has_nice || s->nice < own)
		s->nice = own;
	s->has_nice = true;
	return 0;
}

/* False if the process has executed a set-user-ID program, whose priority is not its user's. */
static bool is_users_own(const struct client *c)
{
	struct stat st;

	return !c->caller && stat(proc_path(c->process.pid, "status").s, &st) == 0 &&
	       st.st_uid == c->uid;
}

int job_take_scheduling(const struct client *c, Mosix__JobStart *m, struct err *e)
{
	Mosix__Scheduling own = MOSIX__SCHEDULING__INIT;
	struct cpu_mask taskset = cpu_mask_from_bytes(m->taskset.data, m->taskset.len);
	const int r = c->caller ? 0 : scheduling_read(c->process.pid, &own);

	if (c->caller && c->caller->scheduling)
		own = *c->caller->scheduling;
	msg_free(steal_ptr(m->spec->scheduling));
	free(steal_ptr(m->taskset.data));
	m->has_taskset = false;
	m->taskset.len = 0;
	if (r < 0)
		return err_sys(e, r, "cannot read the caller's scheduling policy");
	if ((scheduling_is_real_time(own.policy) || scheduling_is_real_time_io(own.ioprio)) &&
	    !is_users_own(c))
		return err_set(e, -EPERM,
			       "a privileged program cannot hand its real-time priority to a job");
	own.taskset = (ProtobufCBinaryData){cpu_mask_size(&taskset), taskset.bytes};
	own.has_taskset = own.taskset.len > 0;
	if (!own.has_policy && !own.has_ioprio && !own.has_taskset)
		return 0;
	m->spec->scheduling = msg_copy(&own.base);
	return m->spec->scheduling ? 0 : err_sys(e, -ENOMEM, "cannot describe the job");
}

int job_apply_caller_limits(const struct client *c, Mosix__JobSpec *s, struct err *e)
{
	int r;

	r = set_limits(c, s, e);
	if (r == 0)
		r = set_nice(c, s, e);
	/* If the caller has exited, its pid may have been reused and the values be wrong. */
	if (r == 0 && !c->caller && process_has_ended(&c->process))
		r = err_set(e, -ESRCH, "The caller has ended");
	return r;
}

Mosix__Caller *caller_describe(const struct client *c, const char *confinement)
{
	Mosix__Rlimit rows[RLIM_NLIMITS], *list[RLIM_NLIMITS];
	Mosix__Scheduling scheduling = MOSIX__SCHEDULING__INIT;
	Mosix__Caller m = MOSIX__CALLER__INIT;
	struct rlimit own[RLIM_NLIMITS];

	if (read_limits(c, own) < 0 || read_nice(c, &m.nice) < 0 ||
	    scheduling_read(c->process.pid, &scheduling) < 0 || process_has_ended(&c->process))
		return NULL;
	for (size_t i = 0; i < RLIM_NLIMITS; i++) {
		list[i] = &rows[i];
		mosix__rlimit__init(&rows[i]);
		rows[i].has_soft = rows[i].has_hard = true;
		rows[i].soft = own[i].rlim_cur;
		rows[i].hard = own[i].rlim_max;
	}
	m.has_gid = m.has_nice = true;
	m.gid = c->gid;
	m.groups = c->groups;
	m.n_groups = c->group_count;
	m.rlimits = list;
	m.n_rlimits = RLIM_NLIMITS;
	m.scheduling = &scheduling;
	m.confinement = (char *)confinement;
	return msg_copy(&m.base);
}
