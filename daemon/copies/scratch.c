/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moves unused folders into GONE, which find(1) empties; see scratch.h. That follows no link, and
 * copes with trees of any depth.
 */
#include "daemon/copies/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/spawn.h"
#include "daemon/copies/copies_priv.h"

#define GONE CONF_SCRATCH "/gone"

static struct {
	struct process process;
	struct ev_io ended;
	bool is_behind; /* it may have missed a folder */
} remover = {.process = PROCESS_NULL};

/* CONF_SCRATCH_DISK may be a disk that users can write, so a user might have made CONF_SCRATCH. */
static bool is_ours(void)
{
	struct stat disk, st;

	return lstat(CONF_SCRATCH_DISK, &disk) == 0 && disk.st_uid == 0 &&
	       (!(disk.st_mode & (S_IWGRP | S_IWOTH)) || disk.st_mode & S_ISVTX) &&
	       lstat(CONF_SCRATCH, &st) == 0 && S_ISDIR(st.st_mode) && st.st_uid == 0 &&
	       !(st.st_mode & (S_IRWXG | S_IRWXO));
}

static void start_remover(struct mosixd *d);

static void on_remover_ended(struct ev_loop *loop, struct ev_io *w, int revents)
{
	ev_io_stop(loop, w);
	if (process_reap(&remover.process) > 0)
		log_warn("Cannot delete all files in " GONE);
	process_close(&remover.process);
	if (remover.is_behind)
		start_remover(w->data);
}

static void start_remover(struct mosixd *d)
{
	static const char folder[] = GONE;
	const char *const argv[] = {"/usr/bin/find", folder, "-xdev", "-mindepth", "1",
				    "-delete",       NULL};

	remover.is_behind = remover.process.pidfd >= 0;
	if (remover.is_behind)
		return;
	if (spawn_process(d, &remover.process, &(struct spawn){.argv = argv, .fd = -1}) < 0)
		log_warn("Cannot start %s to empty " GONE, argv[0]);
	else
		reader_start(d->loop, &remover.ended, on_remover_ended, d, remover.process.pidfd);
}

/* Returns true if there was such a folder. Its inode number is a name that GONE cannot have yet. */
static bool move_away(const char *name)
{
	char from[sizeof(CONF_SCRATCH) + NAME_MAX + 1], to[SCRATCH_PATH_MAX];
	struct stat st;

	snprintf(from, sizeof(from), CONF_SCRATCH "/%s", name);
	if (lstat(from, &st) < 0)
		return false;
	snprintf(to, sizeof(to), GONE "/%" PRIu64, (uint64_t)st.st_ino);
	if (rename(from, to) < 0)
		log_warn("Cannot move %s away: %s", from, strerror(errno));
	return true;
}

void scratch_discard(struct copy *c)
{
	if (c->has_scratch && is_ours() && move_away(copy_title(c)))
		start_remover(c->d);
	c->has_scratch = false;
}

int scratch_create(struct copy *c, const Mosix__JobSpec *spec, char ret[SCRATCH_PATH_MAX],
		   struct err *e)
{
	int r = mkdir_p(CONF_SCRATCH_DISK, 0755);

	if (r == 0)
		r = mkdir_p(CONF_SCRATCH, 0700);
	if (r == 0 && !is_ours())
		return err_set(e, -EPERM,
			       CONF_SCRATCH
			       " must be a folder that only root can enter or replace");
	if (r == 0)
		r = mkdir_p(GONE, 0700);
	if (r == 0 && move_away(copy_title(c)))
		start_remover(c->d);
	c->has_scratch = r == 0;
	snprintf(ret, SCRATCH_PATH_MAX, CONF_SCRATCH "/%s", copy_title(c));
	if (r == 0 && (mkdir(ret, 0700) < 0 || chown(ret, spec->uid, spec->gid) < 0))
		r = -errno;
	return r < 0 ? err_sys(e, r, "Cannot create %s", ret) : 0;
}

static void sweep_folder(struct mosixd *d, const char *name)
{
	struct copy *c;
	uint64_t job;
	uint32_t gen;

	if (!copy_parse_title(name, &job, &gen))
		return;
	c = copies_find(d, job, gen);
	if (c)
		c->has_scratch = true;
	else
		(void)move_away(name);
}

void scratch_sweep(struct mosixd *d)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;

	if (!is_ours() || fd_opendir(AT_FDCWD, CONF_SCRATCH, &dir) < 0)
		return;
	while ((e = readdir(dir)))
		sweep_folder(d, e->d_name);
	start_remover(d);
}
