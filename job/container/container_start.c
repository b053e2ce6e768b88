/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts a job's first process from the guest: forks it into new namespaces, sets its priority and
 * hard limits, and executes mosix-init; or has a waiting mosix-init fork it. Also turns a failed
 * start into a message for the user. See container.h.
 */
#include "job/container/container.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/files/later_mounts.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "common/system/scheduling.h"
#include "job/container/namespaces.h"
#include "job/container/ready_init.h"

struct child {
	const struct container *c;
	const struct container_start *s;
	const int *fds; /* of mosix-init */
	int error_fd;   /* write end */
	int go_fd;    /* a byte lets the child execute; child_run() needs an earlier one to mount */
	int go_write; /* the parent's end; the child closes it to notice the parent's death */
};

static void child_fail(const struct child *k, enum init_stage stage, uint32_t detail, int error)
{
	struct init_error e = {stage, detail, (uint32_t)error};

	if (write(k->error_fd, &e, sizeof(e)) < 0)
		_exit(125);
	_exit(126);
}

static void exec_init(struct child *k)
{
	static char *const argv[] = {(char *)"mosix-init", NULL}, *const envp[] = {NULL};

	if (!entry_install_fds(k->fds, k->s->tty))
		child_fail(k, INIT_STAGE_CONTAINER, STEP_STDIO, errno);
	k->error_fd = INIT_ERROR_FD;
	execve(INIT_PATH, argv, envp);
	child_fail(k, INIT_STAGE_INIT, 0, errno);
}

static void await_go(const struct child *k)
{
	char byte;

	if (read(k->go_fd, &byte, 1) != 1)
		_exit(125);
}

static void child_run(struct child *k)
{
	uint32_t step = 0;
	int r;

	r = namespaces_enter(k->c, k->s, k->go_fd, &step);
	if (k->s->add_mounts)
		(void)send(k->go_fd, &(char){r == 0}, 1, MSG_NOSIGNAL);
	/* Even after a failure, wait until the parent has finished its work on this process. */
	await_go(k);
	if (r)
		child_fail(k, INIT_STAGE_CONTAINER, step, r);
	if (sethostname(k->s->hostname, strlen(k->s->hostname)) < 0)
		child_fail(k, INIT_STAGE_CONTAINER, STEP_HOSTNAME, errno);
	exec_init(k);
}

/*
 * Applies the settings that need privileges outside the job's user namespace: a higher priority
 * than the guest's, and hard limits above the guest's. mosix-init sets the exact limits.
 */
static int apply_privileged_setup(pid_t pid, const struct container_start *s, struct err *e)
{
	const struct init_spec *spec = s->spec;
	struct rlimit limits[RLIM_NLIMITS];
	int r = file_write_at(AT_FDCWD, proc_path(pid, "oom_score_adj").s, "0");

	if (r >= 0 && setpriority(PRIO_PROCESS, (id_t)pid, s->nice) < 0 && errno != EACCES)
		r = -errno;
	if (r >= 0)
		r = proc_limits(pid, limits);
	for (size_t i = 0; r >= 0 && i < spec->limit_count; i++) {
		__rlimit_resource_t resource = (__rlimit_resource_t)spec->limits[i].resource;
		struct rlimit l;

		if (resource >= RLIM_NLIMITS || limits[resource].rlim_max >= spec->limits[i].hard)
			continue;
		l = (struct rlimit){limits[resource].rlim_cur, spec->limits[i].hard};
		/* A confined node may not raise the limit; the job then gets the node's. */
		if (prlimit(pid, resource, &l, NULL) < 0 && errno != EPERM)
			r = -errno;
	}
	if (r < 0)
		return err_sys(e, r, "cannot set the job's priority and limits");
	if (s->scheduling)
		*s->ret_losses = scheduling_apply(pid, s->scheduling, s->at_home);
	return 0;
}

/*
 * The new PID namespace must belong to the joined user namespace. So a child that has joined one
 * forks a sibling, and tells the parent its PID or a negative errno. Returns only in the sibling.
 */
static void fork_sibling(const struct child *k, int joined)
{
	pid_t pid = joined;

	if (joined == 0) {
		pid = (pid_t)syscall(SYS_clone, CLONE_NEWPID | CLONE_PARENT | SIGCHLD, 0, 0, 0, 0);
		if (pid == 0)
			return;
		pid = pid < 0 ? -errno : pid;
	}
	(void)fd_write_full(k->go_fd, &pid, sizeof(pid));
	_exit(0);
}

static void child_join(struct child *k)
{
	const int last_pid = open("/proc/sys/kernel/ns_last_pid", O_WRONLY | O_CLOEXEC);
	int r;

	(void)file_write_at(AT_FDCWD, "/proc/self/oom_score_adj", "0");
	(void)setpriority(PRIO_PROCESS, 0, k->s->nice);
	(void)scheduling_apply(0, k->s->scheduling, k->s->at_home);
	(void)setns(k->s->joins, CLONE_NEWTIME); /* a restored root has its own */
	r = setns(k->s->joins, CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWUTS) < 0 ? -errno : 0;
	fork_sibling(k, r);
	dprintf(last_pid, "%u", k->s->first_pid - 1);
	await_go(k);
	exec_init(k);
}

/* Signals stay blocked until the child has set up its own handling. */
static pid_t spawn_child(struct child *k)
{
	const uint64_t namespaces = CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWUTS |
				    (k->s->shares_ipc ? 0 : CLONE_NEWIPC) |
				    (k->s->set_up_network ? CLONE_NEWNET : 0);
	_cleanup_fd_ int pidfd = -1;
	sigset_t all, old;
	pid_t pid;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &old);
	pid = k->s->joins ? cgroup_fork(k->s->cgroup, 0, &pidfd)
			  : namespaces_fork(&k->s->owner, k->s->cgroup, namespaces);
	if (!pid) {
		close(k->go_write);
		if (k->s->joins)
			child_join(k);
		else
			child_run(k);
		_exit(125);
	}
	sigprocmask(SIG_SETMASK, &old, NULL);
	return pid;
}

static int spec_file(const struct init_spec *spec)
{
	struct packer p = {0};
	int fd;

	init_spec_pack(&p, spec);
	fd = p.failed ? -ENOMEM : memfd_from("mosix-init", p.data, p.len);
	free(p.data);
	return fd;
}

static int release_child(int go, struct err *e)
{
	return send(go, "", 1, MSG_NOSIGNAL) == 1
		       ? 0
		       : err_sys(e, -errno, "the job's first process is gone");
}

static int set_up_child(int go, pid_t pid, const struct container *c,
			const struct container_start *s, struct err *e)
{
	char has_entered = false;
	int r = namespaces_map_users(pid, e);

	if (r >= 0 && s->set_up_network)
		r = s->set_up_network(s->arg, pid, e);
	if (r < 0)
		return r;
	r = namespaces_admit(c, pid, go);
	if (r < 0)
		return err_sys(e, r, "the job's first process is gone");
	r = apply_privileged_setup(pid, s, e);
	if (r >= 0 && s->add_mounts && fd_read_full(go, &has_entered, 1) == 0 && has_entered)
		r = s->add_mounts(s->mounts_arg, pid, e);
	if (r >= 0 && has_entered && s->take_proc)
		r = s->take_proc(s->mounts_arg, pid, e);
	return r < 0 ? r : release_child(go, e);
}

/* Returns the PID that fork_sibling() reports. A sibling that we cannot name never gets its go. */
static pid_t take_sibling(int go, pid_t child)
{
	pid_t pid;

	(void)child_wait(child);
	return recv(go, &pid, sizeof(pid), MSG_DONTWAIT) == sizeof(pid) ? pid : -ECHILD;
}

static pid_t start_fresh(const struct container *c, const struct container_start *s, const int *fds,
			 struct err *e)
{
	_cleanup_fd_ int go = -1;
	int ends[2], r;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_sys(e, -errno, "cannot create a pair of sockets");
	go = ends[1];
	pid = spawn_child(&(struct child){c, s, fds, fds[INIT_ERROR_FD], ends[0], go});
	close(ends[0]);
	if (pid > 0 && s->joins)
		pid = take_sibling(go, pid);
	if (pid < 0)
		return err_sys(e, pid, "cannot create the job's namespaces");
	r = s->joins ? release_child(go, e) : set_up_child(go, pid, c, s, e);
	if (r >= 0)
		return pid;
	kill(pid, SIGKILL);
	child_wait(pid);
	return r;
}

/* Returns true and sets @e if a mount of the node covers a part of its /proc. */
static bool is_proc_covered(struct err *e)
{
	_cleanup_(mount_table_done) struct mount_table t = {0};

	(void)mount_table_read(&t, 0);
	for (size_t i = 0; i < t.count; i++) {
		const char *point = t.lines[i].point;

		if (!path_is_within(point, "/proc") || !strcmp(point, "/proc") ||
		    later_mounts_hides_nothing(point))
			continue;
		err_set(e, -EPERM,
			"cannot mount the job's /proc, because a mount covers %s on its node; ask "
			"the administrator to unmount that, or use another node",
			point);
		return true;
	}
	return false;
}

/* Such a job's /proc comes only with its start, which is too late to cover anything there. */
static pid_t start_ready(const struct container_start *s, const int *fds)
{
	const pid_t waiting = ready_init_pid(s->ready);
	struct err ignored;
	int r = is_proc_covered(&ignored) ? -EPERM : apply_privileged_setup(waiting, s, &ignored);

	if (r >= 0 && s->add_mounts)
		r = s->add_mounts(s->mounts_arg, waiting, &ignored);
	return r < 0 ? r : ready_init_start(s->ready, s, fds);
}

int container_start(const struct container *c, const struct container_start *s, pid_t *ret_pid,
		    int *ret_error_fd, struct err *e)
{
	_cleanup_fd_ int spec_fd = spec_file(s->spec), error_read = -1, error_write = -1;
	int fds[LINK_STREAM_END], ends[2];
	pid_t pid = -1;

	if (spec_fd < 0)
		return err_sys(e, spec_fd, "cannot pass the job's specification to mosix-init");
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return err_sys(e, -errno, "cannot create a pair of sockets");
	error_read = ends[0];
	error_write = ends[1];
	memcpy(fds, s->fds, sizeof(fds));
	fds[INIT_SPEC_FD] = spec_fd;
	fds[INIT_ERROR_FD] = error_write;

	if (s->ready && ready_init_has_owner(s->ready, &s->owner))
		pid = start_ready(s, fds);
	if (pid < 0)
		pid = start_fresh(c, s, fds, e);
	if (pid < 0)
		return pid;
	*ret_pid = pid;
	*ret_error_fd = steal_fd(&error_read);
	return 0;
}

static void explain_container(const struct container *c, uint32_t detail, int error, struct err *e)
{
	static const char *const texts[] = {
		[STEP_ROOT] = "cannot mount the home node's tree as the job's root",
		[STEP_PROC] = "cannot mount the job's /proc",
		[STEP_PIVOT] = "cannot enter the job's tree",
		[STEP_HOSTNAME] = "cannot set the job's host name",
		[STEP_STDIO] = "cannot open the job's standard input and output",
	};

	/* Linux then gives a user namespace no new one, unless an uncovered proc is elsewhere. */
	if (detail == STEP_PROC && error == EPERM && is_proc_covered(e))
		return;
	if (detail >= STEP_MOUNT && detail - STEP_MOUNT < c->mount_count)
		err_sys(e, -error, "cannot mount the job's %s",
			c->mounts[detail - STEP_MOUNT].mountpoint);
	else if (detail < ARRAY_SIZE(texts) && texts[detail])
		err_sys(e, -error, "%s", texts[detail]);
	else
		err_sys(e, -error, "cannot set up the job's container");
}

void container_explain(const struct container *c, const struct init_spec *spec,
		       const struct init_error *ie, struct err *e)
{
	int error = (int)ie->error;

	switch (ie->stage) {
	case INIT_STAGE_CONTAINER:
		explain_container(c, ie->detail, error, e);
		break;
	case INIT_STAGE_CREDENTIALS:
		err_sys(e, -error, "cannot become user %u", spec->uid);
		break;
	case INIT_STAGE_CLOCKS:
		err_sys(e, -error,
			"cannot give the job its home's clocks, for which the node needs "
			"CONFIG_TIME_NS and enough user.max_time_namespaces");
		break;
	case INIT_STAGE_LIMITS:
		err_sys(e, -error, "cannot set resource limit %u", ie->detail);
		break;
	case INIT_STAGE_CWD:
		if (error == ESTALE)
			err_set(e, -error,
				"cannot enter the working directory %s: it was renamed or "
				"replaced, or only the caller's mounts have it; start the job from "
				"another",
				spec->cwd);
		else
			err_sys(e, -error, "cannot enter the working directory %s", spec->cwd);
		break;
	case INIT_STAGE_OUTPUT:
		err_sys(e, -error, "cannot write the job's output to %s", spec->output);
		break;
	case INIT_STAGE_DESCRIPTOR:
		err_sys(e, -error, "cannot give the job descriptor %u", ie->detail);
		break;
	case INIT_STAGE_EXEC:
		err_sys(e, -error, "cannot run %s", spec->argv[0]);
		break;
	default:
		err_sys(e, -error, "cannot run %s", INIT_PATH);
		break;
	}
}
