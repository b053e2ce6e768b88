/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks an outdated file-system process to upgrade itself, or has it retired (upgrade.h). */
#include "daemon/mfs/upgrade.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/old_code.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/replacement.h"
#include "daemon/base/spawn.h"

struct mfs_upgrade {
	struct replacement replacement;
	struct mfs_supervised of;
	pid_t greeted;        /* the process that has sent the last hello */
	bool upgrades_itself; /* according to that hello */
	struct process retirer;
	struct ev_io retirer_ended;
	int reason_fd; /* takes the retirer's reason */
};

static bool has_old_child(const struct mfs_upgrade *u)
{
	char program[128];

	if (!u->of.child)
		return false;
	snprintf(program, sizeof(program), LIBEXECDIR "/%s", u->of.child);
	return old_code_find(helper_find(u->replacement.d, u->of.child), program) != OLD_NOTHING;
}

static bool is_needed(struct replacement *r)
{
	const struct mfs_upgrade *u = r->owner;
	const struct process *p = u->of.process;

	if (p->pidfd < 0 || p->pid != u->greeted)
		return false;
	return old_code_find(p->pid, u->of.program) != OLD_NOTHING || has_old_child(u);
}

static void forget_retirer(struct mfs_upgrade *u)
{
	ev_io_stop(u->replacement.d->loop, &u->retirer_ended);
	process_reap(&u->retirer);
	process_close(&u->retirer);
	u->reason_fd = fd_close(u->reason_fd);
}

static void on_retirer_ended(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct mfs_upgrade *u = w->data;
	char reason[ERR_MAX] = "";

	if (pread(u->reason_fd, reason, sizeof(reason) - 1, 0) > 0 && is_needed(&u->replacement))
		replacement_postpone(&u->replacement, reason);
	forget_retirer(u);
}

static int start_retirer(struct mfs_upgrade *u)
{
	struct mosixd *d = u->replacement.d;
	char pid[16];
	const char *const argv[] = {u->of.program, "--retire", pid, NULL};
	_cleanup_fd_ int reason = memfd_create("mosix-retire", MFD_CLOEXEC);
	const struct spawn s = {.argv = argv,
				.fd = reason,
				.extra_fds = &u->of.process->pidfd,
				.extra_fd_count = 1};
	int r;

	if (reason < 0)
		return -errno;
	snprintf(pid, sizeof(pid), "%d", (int)u->of.process->pid);
	r = spawn_process(d, &u->retirer, &s);
	if (r < 0)
		return r;
	u->reason_fd = steal_fd(&reason);
	reader_start(d->loop, &u->retirer_ended, on_retirer_ended, u, u->retirer.pidfd);
	return 0;
}

static void attempt(struct replacement *r)
{
	struct mfs_upgrade *u = r->owner;
	struct err e;
	int result = 0;

	if (u->upgrades_itself)
		u->of.ask(u->of.slot);
	else if (u->retirer.pidfd < 0)
		result = start_retirer(u);
	if (result < 0) {
		err_sys(&e, result, "%s does not start", u->of.program);
		replacement_postpone(r, e.text);
	}
}

bool mfs_upgrade_is_built_in(const struct mfs_upgrade *u)
{
	return u->upgrades_itself;
}

bool mfs_upgrade_is_done(struct mfs_upgrade *u)
{
	return u->of.process->pidfd >= 0 && u->of.process->pid == u->greeted &&
	       !is_needed(&u->replacement);
}

void mfs_upgrade_on_hello(struct mfs_upgrade *u, const Mosix__MfsHello *m)
{
	u->greeted = u->of.process->pid;
	u->upgrades_itself = m->upgrades;
	if (m->postponed)
		replacement_postpone(&u->replacement, m->postponed);
	else
		replacement_check(&u->replacement);
}

struct mfs_upgrade *mfs_upgrade_new(struct mosixd *d, const struct mfs_supervised *s)
{
	struct mfs_upgrade *u = malloc(sizeof(*u));

	if (!u)
		return NULL;
	*u = (struct mfs_upgrade){
		.replacement = {.d = d,
				.name = s->name,
				.owner = u,
				.is_needed = is_needed,
				.attempt = attempt},
		.of = *s,
		.retirer = PROCESS_NULL,
		.reason_fd = -1,
	};
	replacement_add(&u->replacement);
	return u;
}

void mfs_upgrade_free(struct mfs_upgrade *u)
{
	if (!u)
		return;
	forget_retirer(u);
	replacement_remove(&u->replacement);
	free(u);
}
