/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the marks of scratch folders, and runs one mosix-scratch at a time; see scratch.h. */
#include "daemon/copies/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/spawn.h"
#include "daemon/copies/copies_priv.h"
#include "job/scratch/folder.h"

static struct {
	struct process process;
	struct ev_io ended;
	bool is_behind; /* it may have missed a folder */
} remover = {.process = PROCESS_NULL};

struct mark {
	char s[SCRATCH_PATH_MAX];
};

static struct mark mark_of(const struct copy *c)
{
	struct mark m;

	snprintf(m.s, sizeof(m.s), SCRATCH_MARKS "/%s", copy_title(c));
	return m;
}

static void start_remover(struct mosixd *d);

static void on_remover_ended(struct ev_loop *loop, struct ev_io *w, int revents)
{
	ev_io_stop(loop, w);
	if (process_reap(&remover.process) > 0)
		log_warn("Cannot delete all files in " SCRATCH_GONE);
	process_close(&remover.process);
	if (remover.is_behind)
		start_remover(w->data);
}

static void start_remover(struct mosixd *d)
{
	const char *const argv[] = {LIBEXECDIR "/mosix-scratch", NULL};

	remover.is_behind = remover.process.pidfd >= 0;
	if (remover.is_behind)
		return;
	if (spawn_process(d, &remover.process, &(struct spawn){.argv = argv, .fd = -1}) < 0)
		log_warn("Cannot start %s to delete old scratch folders", argv[0]);
	else
		reader_start(d->loop, &remover.ended, on_remover_ended, d, remover.process.pidfd);
}

void scratch_discard(struct copy *c)
{
	if (c->has_scratch && unlink(mark_of(c).s) == 0)
		start_remover(c->d);
	c->has_scratch = false;
}

int scratch_assign(struct copy *c, char ret[SCRATCH_PATH_MAX], struct err *e)
{
	snprintf(ret, SCRATCH_PATH_MAX, CONF_SCRATCH "/%s-%08x", copy_title(c), arc4random());
	if (symlink(ret + sizeof(CONF_SCRATCH), mark_of(c).s) < 0)
		return err_sys(e, -errno, "Cannot create %s", mark_of(c).s);
	c->has_scratch = true;
	return 0;
}

void scratch_sweep(struct mosixd *d)
{
	_cleanup_dir_ DIR *dir = NULL;
	uint64_t job;
	uint32_t gen;
	int marks;

	(void)mkdir_p(SCRATCH_MARKS, 0700);
	marks = fd_opendir(AT_FDCWD, SCRATCH_MARKS, &dir) < 0 ? -1 : dirfd(dir);
	if (marks < 0)
		return;
	for (const struct dirent *e; (e = readdir(dir));) {
		struct copy *c;

		if (!copy_parse_title(e->d_name, &job, &gen))
			continue;
		c = copies_find(d, job, gen);
		if (c)
			c->has_scratch = true;
		else
			(void)unlinkat(marks, e->d_name, 0);
	}
	start_remover(d);
}
