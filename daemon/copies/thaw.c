/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs mosix-thaw, and keeps the messages that wait for it; see thaw.h. */
#include "daemon/copies/thaw.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utlist.h>

#include "ckpt/process/interrupted_calls.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "daemon/base/cgroups.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/reaper.h"
#include "daemon/copies/copies_priv.h"

#define REPAIR_SECONDS 5.0

struct delayed {
	uint16_t type;
	ProtobufCMessage *message;
	struct delayed *next;
};

struct thaw {
	struct mosixd *d;
	uint64_t job;
	uint32_t gen;
	struct process child;
	struct ev_io ended;
	struct ev_timer limit;
	struct delayed *delayed;
	struct thaw *next;
};

static struct thaw *thaws;

static struct thaw *find_thaw(const struct copy *c)
{
	struct thaw *t = thaws;

	while (t && (t->job != c->key.job || t->gen != c->key.gen))
		t = t->next;
	return t;
}

static int thaw_now(const struct copy *c, int repair_error)
{
	char group[CGROUP_PATH_MAX + 64];
	int r;

	copy_cgroup(c, group, sizeof(group));
	r = cgroup_thaw(group);
	if (r == 0 && repair_error)
		log_warn("Copy %s continues, but its system calls may fail with EINTR: %s",
			 copy_title(c), strerror(repair_error));
	return r;
}

static void finish(struct thaw *t, int repair_error)
{
	struct copy *c = copies_find(t->d, t->job, t->gen);
	struct delayed *m, *next;
	int r = 0;

	LL_DELETE(thaws, t);
	ev_io_stop(t->d->loop, &t->ended);
	ev_timer_stop(t->d->loop, &t->limit);
	process_close(&t->child);
	if (c && !c->settings.frozen && !c->awaits_memory && !c->frozen_for_dead_home)
		r = thaw_now(c, repair_error);
	if (r < 0 && r != -ENOENT)
		log_err("Cannot thaw copy %s: %s", copy_title(c), strerror(-r));
	LL_FOREACH_SAFE (t->delayed, m, next) {
		if (c)
			(void)copy_send(c, m->type, m->message);
		msg_free(m->message);
		free(m);
	}
	free(t);
}

static void on_ended(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct thaw *t = w->data;
	const int status = process_reap(&t->child);

	finish(t, status >= 0 && WIFEXITED(status) ? WEXITSTATUS(status) : ECHILD);
}

static void on_limit(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct thaw *t = w->data;

	process_kill(&t->child);
	(void)reaper_take(loop, &t->child);
	finish(t, ETIMEDOUT);
}

/* The repair allocates memory, so child_fork() must not make the pidfd. */
static int start_repair(struct process *ret, const char *group)
{
	const struct child_setup setup = {
		.name = "mosix-thaw", .dies_with_parent = true, .close_fds = true};
	int r;

	ret->pid = child_fork(&setup, NULL);
	if (ret->pid < 0)
		return ret->pid;
	if (ret->pid == 0) {
		FAIL_POINT("daemon/guest/thaw");
		_exit(-calls_repair(group, &(struct call_waits){0}));
	}
	ret->pidfd = pidfd_open(ret->pid, 0);
	if (ret->pidfd >= 0)
		return 0;
	r = -errno;
	kill(ret->pid, SIGKILL);
	(void)child_wait(ret->pid);
	return r;
}

int copy_thaw(const struct copy *c)
{
	_cleanup_free_ struct thaw *t = NULL;
	char group[CGROUP_PATH_MAX + 64];
	int r;

	if (find_thaw(c))
		return 0;
	copy_cgroup(c, group, sizeof(group));
	if (!cgroup_is_freeze_requested(group))
		return thaw_now(c, 0);
	t = calloc(1, sizeof(*t));
	if (!t)
		return thaw_now(c, ENOMEM);
	r = start_repair(&t->child, group);
	if (r < 0)
		return thaw_now(c, -r);
	t->d = c->d;
	t->job = c->key.job;
	t->gen = (uint32_t)c->key.gen;
	reader_start(c->d->loop, &t->ended, on_ended, t, t->child.pidfd);
	timer_start(c->d->loop, &t->limit, on_limit, t, REPAIR_SECONDS, 0.0);
	t->next = thaws;
	thaws = steal_ptr(t);
	return 0;
}

bool thaw_delays(const struct copy *c, uint16_t type, const ProtobufCMessage *m)
{
	struct thaw *t = find_thaw(c);
	_cleanup_free_ struct delayed *later = NULL;

	/* The frames of the job link do not wait, and a lease must not. */
	if (!t || !c->conn || type == MOSIX__MSG_TYPE__MSG_LINK_UP ||
	    type == MOSIX__MSG_TYPE__MSG_LINK_DOWN || type == MOSIX__MSG_TYPE__MSG_LEASE_GRANT)
		return false;
	later = calloc(1, sizeof(*later));
	if (later)
		*later = (struct delayed){type, msg_copy(m), NULL};
	if (!later || !later->message)
		return false;
	LL_APPEND(t->delayed, later);
	later = NULL;
	return true;
}
