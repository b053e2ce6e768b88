/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers questions about the guest's copy; see job_copy.h. */
#include "job/guest/job_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/checkpoint/fence.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"

#define RECONNECT_MS 5000
#define FENCE_MS 60000
#define RETRY_USEC 100000

Mosix__GuestState job_copy_state(const struct job_copy *c)
{
	static const Mosix__GuestState states[] = {
		[HANDOVER_COPY_STARTING] = MOSIX__GUEST_STATE__GUEST_STARTING,
		[HANDOVER_COPY_RUNNING] = MOSIX__GUEST_STATE__GUEST_RUNNING,
		[HANDOVER_COPY_DUMPING] = MOSIX__GUEST_STATE__GUEST_DUMPING,
		[HANDOVER_COPY_DUMPED] = MOSIX__GUEST_STATE__GUEST_DUMPED,
		[HANDOVER_COPY_RESTORING] = MOSIX__GUEST_STATE__GUEST_RESTORING,
		[HANDOVER_COPY_READY] = MOSIX__GUEST_STATE__GUEST_READY,
		[HANDOVER_COPY_ENDED] = MOSIX__GUEST_STATE__GUEST_ENDED,
	};

	return states[guest_machine_copy(&c->machine)];
}

bool job_copy_is_frozen(const struct job_copy *c)
{
	return guest_machine_is_frozen(&c->machine);
}

bool job_copy_is_saving(const struct job_copy *c)
{
	return job_copy_state(c) == MOSIX__GUEST_STATE__GUEST_DUMPING && !c->machine.move;
}

bool job_copy_is_at_home(const struct job_copy *c)
{
	return strcmp(c->tree, "/") == 0;
}

bool job_copy_may_spread(const struct job_copy *c)
{
	return c->spec->spread || (c->spec->automatic && c->gen > 1 && job_copy_is_at_home(c));
}

/*
 * After a long outage, mosix-mfs fails our calls at once until its next attempt to connect, and a
 * job may arrive before that. Ask for a missing name: known ones may answer without a server.
 */
static void await_connection(int tree)
{
	const int64_t until = clock_ms() + RECONNECT_MS;
	struct stat st;

	while (fstatat(tree, ".mosix", &st, AT_SYMLINK_NOFOLLOW) < 0 && errno == EHOSTUNREACH &&
	       clock_ms() < until)
		usleep(RETRY_USEC);
}

/*
 * Prefers the path at which users of /mfs see the home node's tree. The kernel knows each directory
 * under one path only: a lookup by another path would take the directory away from processes whose
 * working directory it is.
 */
const char *job_copy_find_tree(const struct job_copy *c, char buf[JOB_TREE_MAX])
{
	_cleanup_fd_ int fd = -1;

	if (job_copy_is_at_home(c))
		return c->tree;
	snprintf(buf, JOB_TREE_MAX, CONF_MFS_HOME "/%u", jobid_home(c->job));
	fd = open(buf, O_PATH | O_CLOEXEC);
	if (fd < 0)
		return c->tree;
	await_connection(fd);
	return buf;
}

bool job_copy_carries(const struct job_copy *c)
{
	const Mosix__JobSpec *s = c->spec;

	return s->carries && !s->detach && !s->network && !s->spread;
}

bool job_copy_is_running(const struct job_copy *c)
{
	return !job_copy_is_frozen(c) && (job_copy_state(c) == MOSIX__GUEST_STATE__GUEST_RUNNING ||
					  job_copy_state(c) == MOSIX__GUEST_STATE__GUEST_DUMPING);
}

static int has_inner_pid(void *wanted, pid_t pid)
{
	pid_t inner;

	return proc_ns_pid(pid, &inner) == 0 && inner == *(const pid_t *)wanted;
}

bool job_copy_has_placeholder(const struct job_copy *c)
{
	pid_t wanted = (pid_t)c->spec->parent_pid;

	return job_spec_has_placeholder(c->spec) &&
	       proc_each_child(c->init, has_inner_pid, &wanted) > 0;
}

struct proc_path job_copy_proc_path(const struct job_copy *c, uint32_t pid, const char *name)
{
	return proc_path(getpid(), "fd/%d/%u/%s", c->proc, pid, name);
}

int job_copy_signal(const struct job_copy *c, uint32_t pid, int sig)
{
	_cleanup_fd_ int process = -1;

	/* The placeholder has the PID of a process of home. */
	if (pid <= 1 || (pid == c->spec->parent_pid && job_copy_has_placeholder(c)))
		return -ESRCH;
	process = open(job_copy_proc_path(c, pid, "").s, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (process < 0 || pidfd_send_signal(process, sig, NULL, 0) < 0)
		return errno == ENOENT ? -ESRCH : -errno;
	return 0;
}

struct stat_view job_copy_plain_view(const struct job_copy *c)
{
	struct stat_view v = {.home = c->spec->home, .mfs_device = c->spec->mfs_device};

	if (c->spec->home_numbers && c->spec->tethered)
		v.token = job_copy_is_at_home(c) ? TOKEN_OF_HOME : stat_shim_node_token();
	return v;
}

bool job_copy_keeps_numbers(const struct job_copy *c)
{
	return c->spec->home_numbers &&
	       (job_copy_is_at_home(c) || (c->view.token && !c->has_own_numbers));
}

/* Runs in a child, because home may not answer. */
static int look_for_fence(void *arg)
{
	const struct job_copy *c = arg;
	const struct file_user user = job_spec_user(c->spec);
	char buf[JOB_TREE_MAX];
	_cleanup_fd_ int tree = open(job_copy_find_tree(c, buf), O_PATH | O_CLOEXEC);
	const int r = tree < 0 ? -errno : file_user_become(&user);

	return r == 0 && fence_is_up(tree, c->spec) ? -EALREADY : r;
}

int job_copy_check_fence(struct job_copy *c, struct err *e)
{
	const bool has_run = c->spec->queue && c->spec->queue->tries && c->spec->has_fence;
	const int r = has_run ? child_call("mosix-fence", look_for_fence, c, FENCE_MS) : 0;

	if (r == -EALREADY)
		return err_set(e, r, "the job does not run again, because " FENCE_IS_UP);
	return r < 0 ? err_sys(e, r, "cannot look at the files of the job's home") : 0;
}
