/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts a job's first process from the guest: creates the namespaces, assembles the container's
 * mounts, makes the node's settings in /proc read-only for root's jobs, sets the id maps,
 * priority and hard limits, and executes mosix-init. Also turns a failed start into a message for
 * the user. See container.h.
 */
#include "job/container/container.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "common/system/proc.h"

/* The steps at which setting up the container can fail. Mount N is reported as STEP_MOUNT + N. */
enum {
	STEP_ROOT = 1,
	STEP_PROC,
	STEP_PIVOT,
	STEP_HOSTNAME,
	STEP_STDIO,
	STEP_MOUNT = 1000,
};

struct child {
	const struct container *c;
	const struct container_start *s;
	int spec_fd;
	int error_fd; /* write end */
	int go_fd; /* delivers a byte when the child may mount, and another when it may execute */
	int go_write; /* the parent's end; the child closes it to notice the parent's death */
};

static int step_failed(uint32_t *ret_step, uint32_t n)
{
	*ret_step = n;
	return errno;
}

/*
 * Makes read-only those parts of /proc that affect the whole node and check only for uid 0. Other
 * users cannot write them anyway, so their jobs skip these mounts.
 */
static int protect_proc(void)
{
	static const char *const paths[] = {
		"proc/sys", "proc/sysrq-trigger", "proc/irq",  "proc/bus",
		"proc/fs",  "proc/acpi",          "proc/scsi", "proc/asound",
	};

	for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
		if (mount(paths[i], paths[i], NULL, MS_BIND, NULL) < 0) {
			if (errno == ENOENT)
				continue;
			return -errno;
		}
		if (mount(NULL, paths[i], NULL,
			  MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC,
			  NULL) < 0)
			return -errno;
	}
	return 0;
}

/*
 * Runs in the child of container_start(): assembles the mounts in its new mount namespace and makes
 * them its root. If the job's user is root, parts of /proc become read-only.
 * Returns 0, or a positive errno with the failed step in @ret_step.
 */
static int container_enter(const struct container *c, const struct container_start *s,
			   uint32_t *ret_step)
{
	struct mount_attr follow = {.attr_clr = MOUNT_ATTR_NOSYMFOLLOW};
	char path[PATH_MAX];

	/*
	 * These mounts are made in a namespace that the job's user namespace owns, so they neither
	 * change the guest's mounts nor are visible to it.
	 */
	if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
	    mount(c->root, c->root, NULL, MS_BIND, NULL) < 0 || chdir(c->root) < 0)
		return step_failed(ret_step, STEP_ROOT);
	for (size_t i = 0; i < c->mount_count; i++) {
		snprintf(path, sizeof(path), "%s%s", c->root, c->mounts[i].mountpoint);
		if (mount(c->mounts[i].source, path, NULL, MS_BIND, NULL) < 0)
			return step_failed(ret_step, STEP_MOUNT + (uint32_t)i);
	}
	if (mount("proc", "proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0)
		return step_failed(ret_step, STEP_PROC);
	/* If this node has no such PIDs, mosix-init chooses others. */
	snprintf(path, sizeof(path), "%u", s->first_pid - 1);
	if (s->first_pid)
		(void)file_write_at(AT_FDCWD, "/proc/sys/kernel/ns_last_pid", path);
	if (s->spec->uid == 0 && protect_proc() < 0)
		return step_failed(ret_step, STEP_PROC);
	if (mount_setattr(AT_FDCWD, ".", AT_RECURSIVE, &follow, sizeof(follow)) < 0)
		return step_failed(ret_step, STEP_ROOT);
	/* pivot_root() stacks the old root on top of the new one; unmount it from there. */
	if (syscall(SYS_pivot_root, ".", ".") < 0 || umount2(".", MNT_DETACH) < 0 || chdir("/") < 0)
		return step_failed(ret_step, STEP_PIVOT);
	return 0;
}

static void child_fail(const struct child *k, enum init_stage stage, uint32_t detail, int error)
{
	struct init_error e = {stage, detail, (uint32_t)error};

	if (write(k->error_fd, &e, sizeof(e)) < 0)
		_exit(125);
	_exit(126);
}

/*
 * Installs the descriptors of mosix-init and closes all others. Moves them to high numbers first,
 * because one may occupy another's target number.
 */
static int child_fds(const struct child *k)
{
	int want[LINK_STREAM_END];

	memcpy(want, k->s->fds, sizeof(want));
	want[INIT_SPEC_FD] = k->spec_fd;
	want[INIT_ERROR_FD] = k->error_fd;
	for (int i = 0; i < LINK_STREAM_END; i++) {
		int fd = want[i];

		if (fd < 0 && i > STDERR_FILENO)
			continue;
		if (fd < 0)
			fd = open(fd == CONTAINER_TTY ? k->s->tty : "/dev/null", O_RDWR | O_NOCTTY);
		want[i] = fd < 0 ? -1 : fcntl(fd, F_DUPFD, LINK_STREAM_END);
		if (want[i] < 0)
			return errno;
	}
	if (close_range(0, LINK_STREAM_END - 1, CLOSE_RANGE_CLOEXEC) < 0)
		return errno;
	for (int i = 0; i < LINK_STREAM_END; i++)
		if (want[i] >= 0 && dup2(want[i], i) < 0)
			return errno;
	return close_range(LINK_STREAM_END, ~0U, 0) < 0 ? errno : 0;
}

static void exec_init(struct child *k)
{
	static char *const argv[] = {(char *)"mosix-init", NULL}, *const envp[] = {NULL};
	const int r = child_fds(k);

	if (r)
		child_fail(k, INIT_STAGE_CONTAINER, STEP_STDIO, r);
	k->error_fd = INIT_ERROR_FD;
	execve(INIT_PATH, argv, envp);
	child_fail(k, INIT_STAGE_INIT, 0, errno);
}

static void child_run(struct child *k)
{
	uint32_t detail = 0;
	char byte;
	int r;

	close(k->go_write);
	if (read(k->go_fd, &byte, 1) != 1)
		_exit(125);
	r = container_enter(k->c, k->s, &detail);
	/* Even after a failure, wait until the parent has finished its work on this process. */
	if (k->s->add_mounts)
		(void)send(k->go_fd, &(char){r == 0}, 1, MSG_NOSIGNAL);
	if (read(k->go_fd, &byte, 1) != 1)
		_exit(125);
	if (r)
		child_fail(k, INIT_STAGE_CONTAINER, detail, r);
	if (sethostname(k->s->hostname, strlen(k->s->hostname)) < 0)
		child_fail(k, INIT_STAGE_CONTAINER, STEP_HOSTNAME, errno);
	exec_init(k);
}

/*
 * The new PID namespace must belong to the joined user namespace, so this child joins, forks a
 * sibling and tells the parent its PID.
 */
static void child_join(struct child *k)
{
	const int last_pid = open("/proc/sys/kernel/ns_last_pid", O_WRONLY | O_CLOEXEC);
	pid_t pid = -1;

	(void)file_write_at(AT_FDCWD, "/proc/self/oom_score_adj", "0");
	(void)setpriority(PRIO_PROCESS, 0, k->s->nice);
	if (setns(k->s->joins, CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWUTS) == 0)
		pid = (pid_t)syscall(SYS_clone, CLONE_NEWPID | CLONE_PARENT | SIGCHLD, 0, 0, 0, 0);
	if (pid == 0) {
		dprintf(last_pid, "%u", k->s->first_pid - 1);
		exec_init(k);
	}
	pid = pid < 0 ? -errno : pid;
	(void)fd_write_full(k->go_fd, &pid, sizeof(pid));
}

/*
 * Forks the child into new namespaces. Signals stay blocked until the child has set up its own
 * handling.
 */
static pid_t spawn_child(struct child *k)
{
	const uint64_t namespaces = CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWUTS |
				    (k->s->shares_ipc ? 0 : CLONE_NEWIPC) |
				    (k->s->set_up_network ? CLONE_NEWNET : 0);
	_cleanup_fd_ int pidfd = -1;
	sigset_t all, old;
	pid_t pid;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &old);
	pid = cgroup_fork(k->s->cgroup, k->s->joins ? 0 : namespaces, &pidfd);
	if (!pid) {
		(k->s->joins ? child_join : child_run)(k);
		_exit(125);
	}
	sigprocmask(SIG_SETMASK, &old, NULL);
	return pid;
}

static int write_proc(pid_t pid, const char *name, const char *text)
{
	return file_write_at(AT_FDCWD, proc_path(pid, "%s", name).s, text);
}

static int map_users(pid_t pid, struct err *e)
{
	int r = write_proc(pid, "uid_map", "0 0 4294967295");

	if (r >= 0)
		r = write_proc(pid, "gid_map", "0 0 4294967295");
	return r < 0 ? err_sys(e, r, "cannot map the job's users") : 0;
}

/*
 * Applies the settings that need privileges outside the job's user namespace: a higher priority
 * than the guest's, and hard limits above the guest's. mosix-init sets the exact limits.
 */
static int apply_privileged_setup(pid_t pid, const struct container_start *s, struct err *e)
{
	const struct init_spec *spec = s->spec;
	int r = write_proc(pid, "oom_score_adj", "0");

	if (r >= 0 && setpriority(PRIO_PROCESS, (id_t)pid, s->nice) < 0 && errno != EACCES)
		r = -errno;
	for (size_t i = 0; r >= 0 && i < spec->limit_count; i++) {
		__rlimit_resource_t resource = (__rlimit_resource_t)spec->limits[i].resource;
		struct rlimit l;

		if (prlimit(pid, resource, NULL, &l) < 0)
			r = -errno;
		if (r < 0 || l.rlim_max >= spec->limits[i].hard)
			continue;
		l.rlim_max = spec->limits[i].hard;
		/* A confined node may not raise the limit; the job then gets the node's. */
		if (prlimit(pid, resource, &l, NULL) < 0 && errno != EPERM)
			r = -errno;
	}
	return r < 0 ? err_sys(e, r, "cannot set the job's priority and limits") : 0;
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

static int set_up_child(int go, pid_t pid, const struct container_start *s, struct err *e)
{
	char has_entered = false;
	int r = map_users(pid, e);

	if (r >= 0 && s->set_up_network)
		r = s->set_up_network(s->arg, pid, e);
	if (r >= 0)
		r = release_child(go, e);
	if (r >= 0)
		r = apply_privileged_setup(pid, s, e);
	if (r >= 0 && s->add_mounts && fd_read_full(go, &has_entered, 1) == 0 && has_entered)
		r = s->add_mounts(s->mounts_arg, pid, e);
	return r < 0 ? r : release_child(go, e);
}

int container_start(const struct container *c, const struct container_start *s, pid_t *ret_pid,
		    int *ret_error_fd, struct err *e)
{
	_cleanup_fd_ int spec_fd = spec_file(s->spec), error_read = -1, error_write = -1;
	_cleanup_fd_ int go_read = -1, go_write = -1;
	int error_ends[2], go_ends[2], r;
	struct child k;
	pid_t pid;

	if (spec_fd < 0)
		return err_sys(e, spec_fd, "cannot pass the job's specification to mosix-init");
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, error_ends) < 0)
		return err_sys(e, -errno, "cannot create a pair of sockets");
	error_read = error_ends[0];
	error_write = error_ends[1];
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, go_ends) < 0)
		return err_sys(e, -errno, "cannot create a pair of sockets");
	go_read = go_ends[0];
	go_write = go_ends[1];

	k = (struct child){c, s, spec_fd, error_write, go_read, go_write};
	pid = spawn_child(&k);
	go_read = fd_close(go_read);
	if (pid > 0 && s->joins && fd_read_full(go_write, &pid, sizeof(pid)) < 0)
		pid = -ECHILD;
	if (pid < 0)
		return err_sys(e, pid, "cannot create the job's namespaces");
	r = s->joins ? 0 : set_up_child(go_write, pid, s, e);
	if (r < 0) {
		kill(pid, SIGKILL);
		child_wait(pid);
		return r;
	}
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
	case INIT_STAGE_LIMITS:
		err_sys(e, -error, "cannot set resource limit %u", ie->detail);
		break;
	case INIT_STAGE_CWD:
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
