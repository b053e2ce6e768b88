/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds a JobStart on the stack, from the root's JobSpec and a candidate; see request.h. */
#include "job/guest/family/request.h"

#include <string.h>
#include <sys/stat.h>

#include "common/net/message.h"
#include "common/system/proc.h"
#include "job/container/pid_range.h"

struct parts {
	Mosix__JobStart start;
	Mosix__JobSpec spec;
	Mosix__Split split;
	Mosix__Scheduling scheduling;
	Mosix__StdioKind stdio[3];
	ProtobufCBinaryData command;
	Mosix__Descriptor fds[TIES_FDS_MAX], *fd_list[TIES_FDS_MAX];
	Mosix__PidRange pids[JOB_PID_RANGES_MAX], *pid_list[JOB_PID_RANGES_MAX];
};

/* The child keeps the root's user, mounts and limits of placement. */
static void make_child(Mosix__JobSpec *s)
{
	s->has_parent = s->has_automatic = s->automatic = true;
	s->has_exact_streams = s->exact_streams = true;
	s->has_host = s->parent != 0;
	s->host = s->parent ? s->job : 0;
	s->parent = s->parent ? s->parent : s->job;
	s->spread = s->home_only = s->detach = s->wait_all = s->user_placed = false;
	s->has_output = s->has_program = s->has_time_limit = false;
	s->has_blocked_signals = s->has_program_inode = false;
	s->n_envp = s->n_earlier_jobs = 0;
	s->pids = NULL;
	s->queue = NULL;
	s->on_end = NULL;
	s->has_checkpoint_every = s->has_restore_id = s->has_same_output = false;
	s->has_former_job = false;
	s->checkpoint_file = s->restore_file = s->private_mount = NULL;
}

static void set_descriptors(struct parts *p, struct plan *plan)
{
	for (size_t i = 0; i < 3; i++)
		p->stdio[i] = (Mosix__StdioKind)plan->stdio[i];
	for (size_t i = 0; i < plan->fd_count; i++) {
		Mosix__Descriptor *d = p->fd_list[i] = &p->fds[i];

		mosix__descriptor__init(d);
		d->has_number = d->has_kind = d->has_source = true;
		d->number = plan->fds[i].number;
		d->kind = plan->fds[i].is_copy ? MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_COPY
					       : MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_STREAM;
		d->source = plan->fds[i].source;
		d->has_on_demand = d->on_demand = plan->fds[i].on_demand;
		d->has_carried_mode = d->has_carried_inode = plan->fds[i].carried_mode != 0;
		d->carried_mode = plan->fds[i].carried_mode;
		d->carried_inode = plan->fds[i].carried_inode;
		if (d->carried_mode)
			d->kind = MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_CARRIED;
	}
	p->spec.stdio = p->stdio;
	p->spec.has_err_to_out = p->spec.err_to_out = plan->err_to_out;
	p->spec.descriptors = p->fd_list;
	p->spec.n_descriptors = plan->fd_count;
	p->spec.file_fds = plan->file_fds;
	p->spec.file_inodes = plan->file_inodes;
	p->spec.n_file_fds = p->spec.n_file_inodes = plan->file_count;
	p->spec.append_fds = plan->append_fds;
	p->spec.n_append_fds = plan->append_count;
}

static void set_process(struct parts *p, struct candidate *c)
{
	p->command = (ProtobufCBinaryData){strlen(c->command), (uint8_t *)c->command};
	p->spec.argv = &p->command;
	p->spec.n_argv = 1;
	p->spec.name = c->name;
	p->spec.has_pid = p->spec.has_parent_pid = p->spec.has_memory_hint = true;
	p->spec.pid = (uint32_t)c->inner_pid;
	p->spec.parent_pid = (uint32_t)c->inner_parent;
	p->spec.has_follows_group = p->spec.follows_group = c->group != c->pid;
	if (p->spec.memory_hint < c->memory_bytes)
		p->spec.memory_hint = c->memory_bytes;
	p->split.has_pid = p->split.has_start = p->split.has_digest = p->split.has_library = true;
	p->split.pid = c->pid;
	p->split.start = c->start;
	p->split.digest = c->digest;
	p->split.has_plan_digest = true;
	p->split.plan_digest = c->plan_digest;
	p->split.has_is_tree = p->split.is_tree = c->is_tree;
	p->split.has_fetches_tasks = p->split.fetches_tasks = c->fetches_tasks;
	p->split.library = c->library;
	p->split.semaphores = c->semaphores;
	p->split.n_semaphores = c->semaphore_count;
}

static void set_terminal(struct parts *p, const struct stdio *stdio, pid_t group)
{
	pid_t foreground;
	struct stat st;

	if (stdio->master < 0 || ioctl(stdio->master, TIOCGPGRP, &foreground) < 0 ||
	    fstat(stdio->slave, &st) < 0)
		return;
	p->spec.has_background = p->spec.background = foreground != group;
	p->split.tty_key = (char *)stdio->tty_key;
	p->split.has_tty_device = true;
	p->split.tty_device = st.st_rdev;
}

Mosix__JobStart *split_request_new(const struct job_copy *root, const struct stdio *stdio,
				   const char *cgroup, struct candidate *c)
{
	struct parts p = {
		.start = MOSIX__JOB_START__INIT, .spec = *root->spec, .split = MOSIX__SPLIT__INIT};
	struct proc_stat init;

	if (!root->init || proc_stat(root->init, &init) < 0)
		return NULL;
	make_child(&p.spec);
	/* The process has a policy and an I/O class of its own, which its move keeps. */
	if (root->spec->scheduling) {
		mosix__scheduling__init(&p.scheduling);
		p.scheduling.has_taskset = root->spec->scheduling->has_taskset;
		p.scheduling.taskset = root->spec->scheduling->taskset;
		p.spec.scheduling = &p.scheduling;
	}
	set_descriptors(&p, &c->plan);
	set_process(&p, c);
	set_terminal(&p, stdio, c->group);
	p.split.has_root_init = p.split.has_root_start = p.start.has_rivals = true;
	p.split.root_init = root->init;
	p.split.root_start = init.start;
	p.split.cgroup = (char *)cgroup;
	p.spec.split = &p.split;
	p.start.spec = &p.spec;
	p.start.rivals = c->rivals;
	p.start.n_pids = pid_ranges_propose(p.pids);
	p.start.pids = p.pid_list;
	for (size_t i = 0; i < p.start.n_pids; i++)
		p.pid_list[i] = &p.pids[i];
	return msg_copy(&p.start.base);
}
